# Builds an image from the archive that `npm run release` wrote. See docs/install.md.
# Another base needs glibc 2.28 or newer, libstdc++, bash, and either apt-get or both
# catatonit and libatomic.
ARG BASE=debian:12-slim

FROM $BASE AS unpacked
COPY release/ /release/
WORKDIR /release
RUN arch=$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/') \
  && grep "linux-$arch" SHA256SUMS >wanted && sha256sum -c wanted \
  && mkdir /blanket && tar -xzf $(cut -d ' ' -f 3 wanted) -C /blanket --strip-components=1

FROM $BASE
COPY --from=unpacked /blanket /opt/blanket
RUN command -v catatonit && /opt/blanket/node_modules/node-linux-*/bin/node --version \
  || { apt-get update && apt-get install -y --no-install-recommends catatonit libatomic1 \
  && rm -rf /var/lib/apt/lists/*; }
RUN echo 'blanket:x:8773:8773::/home/blanket:/bin/sh' >>/etc/passwd \
  && echo 'blanket:x:8773:' >>/etc/group \
  && mkdir -p -m 700 /data /home/blanket && chown 8773:8773 /data /home/blanket

# A number, so that an orchestrator can verify that it is not root.
USER 8773:8773
WORKDIR /home/blanket
ENV PATH=/opt/blanket/bin:$PATH BLANKET_DATA=/data BLANKET_HTTP=0.0.0.0:8773
VOLUME /data
EXPOSE 8773 8774
HEALTHCHECK --interval=10s --start-period=30s CMD /opt/blanket/node_modules/node-linux-*/bin/node \
  -e "fetch('http://127.0.0.1:8773/health/ready').then(({ ok }) => process.exit(ok ? 0 : 1))"
ENTRYPOINT ["catatonit", "--", "blanket"]
CMD ["node"]

#!/bin/sh
# Runs on the machine with the checkout. Sets up a node with accounts, Apptainer, a stand-in for
# Docker, and a registry on loopback that has lab/tiny:1. /opt/tiny.sif is the same image.
set -eu
tools=/mnt/blanket/node_modules/.test-tools
groupadd lab
usermod -aG lab ada
useradd -m -G lab -s /bin/bash -p '*' bob
useradd --system worker
chmod 700 /home/*
ln -s $tools/apptainer/env/bin/apptainer /mnt/archives/nvidia-smi /usr/local/bin/
printf '#!/bin/sh\necho "$*" >>/opt/docker-calls\n' >/usr/local/bin/docker
chmod +x /usr/local/bin/docker

cd /opt
mkdir types
echo '{version: 0.1, storage: {inmemory: {}}, http: {addr: "127.0.0.1:5000"}}' >registry.yml
systemd-run -p StandardOutput=append:/opt/registry.log -p StandardError=null \
  $tools/docker/usr/bin/docker-registry serve /opt/registry.yml
mkdir -p /etc/containers
printf '[[registry]]\nlocation = "localhost:5000"\ninsecure = true\n' \
  >/etc/containers/registries.conf
api=http://127.0.0.1:5000/v2/lab/tiny
call() { curl -fsS --retry 30 --retry-delay 1 --retry-connrefused "$@"; }
digest() { echo "sha256:$(sha256sum <"$1" | cut -c1-64)"; }
# push FILE TYPE: prints the blob's descriptor.
push() {
  call -T "$1" "$(call -X POST -w '%header{location}' $api/blobs/uploads/)&digest=$(digest "$1")"
  printf '{"mediaType":"application/vnd.oci.image.%s","digest":"%s","size":%s}' \
    "$2" "$(digest "$1")" "$(wc -c <"$1")"
}
gzip -1 </mnt/archives/image.tar >layer
printf '{"os":"linux","architecture":"%s","rootfs":{"type":"layers","diff_ids":["%s"]}}' \
  "$(dpkg --print-architecture)" "$(digest /mnt/archives/image.tar)" >config
printf '{"schemaVersion":2,"config":%s,"layers":[%s]}' \
  "$(push config config.v1+json)" "$(push layer layer.v1.tar+gzip)" >manifest
call -T manifest -H 'Content-Type: application/vnd.oci.image.manifest.v1+json' $api/manifests/1
echo '[{"Config":"config","RepoTags":["localhost/tiny:1"],"Layers":["layer"]}]' >manifest.json
tar -cf tiny.tar manifest.json config layer
runuser -u bob -- env PATH="$tools/apptainer/env/bin:$PATH" \
  apptainer --silent build /tmp/tiny.sif docker-archive:tiny.tar
install -m 644 /tmp/tiny.sif .

printf '%s\n' 'task_user = "worker"' 'accounts = ["@lab"]' >config.toml
systemd-run --unit node -p KillMode=process -p Delegate=yes -E APPTAINER_CACHEDIR=/opt/root-cache \
  blanket node --slots 8 --config /opt/config.toml --data /var/lib/data \
  --types /opt/types --types /mnt/blanket/task-types
call 127.0.0.1:8773/health/ready

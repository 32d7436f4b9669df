import type { StreamMuxerFactory } from "@libp2p/interface";

/** What yamux's muxer has beside libp2p's interface, in the version that is pinned. */
interface YamuxMuxer {
  /** Only data frames have `data`. */
  sendFrame(header: unknown, data?: unknown): boolean;
}

/**
 * Drops the control frames that yamux sends after its connection has closed. They would throw where
 * nobody can catch: a new stream sends its first window update from a microtask, and so ends the
 * process. Data frames still throw, because their writers must learn of the failure.
 */
export function dropLateControlFrames(factory: StreamMuxerFactory): StreamMuxerFactory {
  const create = factory.createStreamMuxer.bind(factory);
  factory.createStreamMuxer = (connection) => {
    const muxer = create(connection);
    const inner = muxer as unknown as YamuxMuxer;
    const send = inner.sendFrame.bind(muxer);
    inner.sendFrame = (header, data) => {
      try {
        return send(header, data);
      } catch (error) {
        // A write that fails further down also closes the connection, so look only now.
        if (data !== undefined || connection.status === "open") throw error;
        return false;
      }
    };
    return muxer;
  };
  return factory;
}

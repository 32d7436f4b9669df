import { LocationProvider } from "preact-iso";
import { useEffect } from "preact/hooks";

import { followEvents } from "../api/events.ts";
import { hasEnded, needsToken } from "../api/token.ts";
import { shareStreams } from "../api/updates.ts";
import { uiRoot } from "../api/urls.ts";
import { useQuery } from "../api/use-query.ts";
import { Overlays } from "../ui/overlays.tsx";
import { Loaded } from "../ui/states.tsx";
import { caller } from "./caller.ts";
import { linkCode, LinkSignIn } from "./link-sign-in.tsx";
import { Routes } from "./routes.tsx";
import { Shell } from "./shell.tsx";
import { SignIn } from "./sign-in.tsx";
import { Ended } from "./sign-out.tsx";

export function App() {
  if (hasEnded.value) return <Ended />;
  const code = linkCode.value;
  if (code !== undefined) return <LinkSignIn key={code} code={code} />;
  return (
    <LocationProvider scope={uiRoot}>
      {needsToken.value ? <SignIn /> : <Session />}
      <Overlays />
    </LocationProvider>
  );
}

function Session() {
  const whoami = useQuery("GET /whoami", {}, { everyMs: 60_000 });
  useEffect(shareStreams, []);
  useEffect(followEvents, []);
  if (JSON.stringify(whoami.data) !== JSON.stringify(caller.peek())) caller.value = whoami.data;
  return (
    <Shell>
      <Loaded query={whoami}>{() => <Routes />}</Loaded>
    </Shell>
  );
}

import { createScene } from "../scene.ts";
import { witness, type Life } from "../simulate.ts";
import { amendStories } from "./amend-stories.ts";
import { backlogStories } from "./backlog-stories.ts";
import { backupStories } from "./backup-stories.ts";
import { chainStories } from "./chain-stories.ts";
import { changeStories } from "./change-stories.ts";
import { channelStories } from "./channel-stories.ts";
import { clockStories } from "./clock-stories.ts";
import { dataStories } from "./data-stories.ts";
import { diskStories } from "./disk-stories.ts";
import { gangStories } from "./gang-stories.ts";
import { groupStories } from "./group-stories.ts";
import { homeStories } from "./home-stories.ts";
import { isolationStories } from "./isolation-stories.ts";
import { loadStories } from "./load-stories.ts";
import { memberStories } from "./member-stories.ts";
import { moveStories } from "./move-stories.ts";
import { ownerStories } from "./owner-stories.ts";
import { poolStories } from "./pool-stories.ts";
import { preemptionStories } from "./preemption-stories.ts";
import { resourceStories } from "./resource-stories.ts";
import { rotationStories } from "./rotation-stories.ts";
import { scheduleStories } from "./schedule-stories.ts";
import { shareStories } from "./share-stories.ts";
import type { Story } from "./story.ts";
import { versionStories } from "./version-stories.ts";
import { voterStories } from "./voter-stories.ts";

export const stories: Readonly<Record<string, Story>> = {
  ...voterStories,
  ...ownerStories,
  ...memberStories,
  ...moveStories,
  ...chainStories,
  ...changeStories,
  ...clockStories,
  ...diskStories,
  ...versionStories,
  ...rotationStories,
  ...isolationStories,
  ...scheduleStories,
  ...channelStories,
  ...homeStories,
  ...groupStories,
  ...poolStories,
  ...resourceStories,
  ...gangStories,
  ...backlogStories,
  ...amendStories,
  ...shareStories,
  ...preemptionStories,
  ...loadStories,
  ...backupStories,
  ...dataStories,
};

/** Leads the cluster of a seed through a story; chance decides how long everything takes. */
export function tellStory(name: string, seed: number, isTraced = false): Promise<Life> {
  const story = stories[name];
  if (story === undefined) throw new RangeError(`there is no story ${name}.`);
  const scene = createScene(seed, isTraced, story);
  return witness(scene.world, () => story.tell(scene));
}

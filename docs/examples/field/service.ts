// Decides who belongs to a project. Records need no service: devices write them directly.
import { type Decision, type Intent, Rejection, Share, typedDecider } from 'varve-client';
import { z } from 'zod';

// Without this check, a device could ask for a share of "projects/".
const project = z.string().regex(/^projects\/[0-9a-f-]{36}\/$/);
const name = z
  .string()
  .trim()
  .min(1)
  .max(80)
  .regex(/^[^\p{Cc}\p{Cs}]*$/u);
const creation = (data: unknown) => z.object({ project, name }).parse(data);
const membership = (data: unknown) => z.object({ project, user: name }).parse(data);

const addMember = (project: string, user: string) => [
  { source: `${project}members`, type: 'MemberAdded', key: user },
  Share.readAndAppend({ user }, project),
];

async function requireMember(intent: Intent, decision: Decision, project: string) {
  if (!(await decision.hasShare(intent, project, 'readAndAppend'))) throw new Rejection('You are not a member.');
}

export const deciders = {
  CreateProject: typedDecider(creation, async ({ data: { project, name }, user }, decision) => {
    const source = `${project}info`;
    if (user === undefined) throw new Rejection('You are not signed in.');
    if ((await decision.version(source)) > 0n) throw new Rejection('This project already exists.');
    return [{ source, type: 'ProjectCreated', key: 'name', json: { name } }, ...addMember(project, user)];
  }),

  AddMember: typedDecider(membership, async (intent, decision) => {
    const { project, user } = intent.data;
    await requireMember(intent, decision, project);
    return addMember(project, user);
  }),

  RemoveMember: typedDecider(membership, async (intent, decision) => {
    const { project, user } = intent.data;
    await requireMember(intent, decision, project);
    // This way, a project always has a member.
    if (user === intent.user) throw new Rejection('You cannot remove yourself.');
    return [
      { source: `${project}members`, type: 'MemberRemoved', key: user, tombstone: true },
      Share.withdraw({ user }, project),
    ];
  }),
};

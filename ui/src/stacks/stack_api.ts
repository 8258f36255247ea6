// Stacks as `panal ui` deploys them: it reads the file, the page only shows what it says (docs/web-ui.md).
import { signal } from '@preact/signals';
import { Engine } from '../api/client';

export interface Variable {
  name: string;
  /** What the file has in its place; without one it needs a value. */
  fallback?: string;
  missing: boolean;
  secret: boolean;
}

export interface Fault {
  message: string;
  line?: number;
  column?: number;
  /** The file names others, which only a command beside them can find. */
  needs_files?: boolean;
}

export interface Planned {
  act: 'create' | 'update' | 'keep' | 'remove' | 'stuck';
  kind: 'service' | 'network' | 'secret' | 'config';
  name: string;
  image?: string;
  changes?: { field: string; before: string; after: string }[];
}

export interface Look {
  variables: Variable[];
  warnings: string[];
  plan?: Planned[];
  fault?: Fault;
}

/** A file that is being written. A swarm keeps none: it lasts as long as the page. */
export interface Draft {
  text: string;
  /** As it was called where it was chosen. */
  file: string;
  values: Record<string, string>;
  prune: boolean;
  login: boolean;
}

export const emptyDraft: Draft = { text: '', file: '', values: {}, prune: false, login: false };

/** By the stack's name; '' for a new one. */
export const drafts = signal<ReadonlyMap<string, Draft>>(new Map());

export function keepDraft(stack: string, draft: Draft | null): void {
  const all = new Map(drafts.value);
  if (draft) all.set(stack, draft);
  else all.delete(stack);
  drafts.value = all;
}

const server = new Engine('/stacks');

/** Empty values are none: the file's own take their place. */
const bodyOf = (stack: string, { text, values, prune, login }: Draft) => ({
  stack, text, prune, login, values: Object.fromEntries(Object.entries(values).filter(([, value]) => value)),
});

export const lookAt = (stack: string, draft: Draft): Promise<Look> => server.post('/look', bodyOf(stack, draft));

interface Step {
  told?: string;
  warning?: string;
  done?: boolean;
  fault?: Fault;
}

export interface Line {
  text: string;
  isWarning: boolean;
}

/** Resolves with what went wrong, if anything did. */
async function follow(path: string, body: unknown, onLine: (line: Line) => void): Promise<Fault | null> {
  let end: Step = {};
  const take = (step: Step) => {
    if (step.told) onLine({ text: step.told, isWarning: false });
    if (step.warning) onLine({ text: step.warning, isWarning: true });
    if (step.done || step.fault) end = step;
  };
  try {
    await server.follow<Step>(path, body, take);
  } catch (error) {
    return { message: error instanceof Error ? error.message : String(error) };
  }
  return end.done ? null : end.fault ?? { message: 'panal ui has ended' };
}

export const deploy = (stack: string, draft: Draft, onLine: (line: Line) => void): Promise<Fault | null> => follow('/deploy', bodyOf(stack, draft), onLine);
export const remove = (stack: string, onLine: (line: Line) => void): Promise<Fault | null> => follow('/remove', { stack }, onLine);

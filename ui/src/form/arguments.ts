// What stands behind the image in `docker service create`: words as a shell cuts them, and nothing else that a shell does.
import { quoted } from '../text/shell_quote';
import type { Part } from './section';

/** null: a quote is open. */
export function wordsOf(text: string): string[] | null {
  const words = text.match(/(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+|['"\\]/gs) ?? [];
  if (words.some((word) => /^['"\\]$/.test(word))) return null;
  return words.map((word) => word.replace(/'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/gs, (_, single?: string, double?: string, escaped?: string) =>
    single ?? double?.replace(/\\(["\\$`])/g, '$1') ?? escaped ?? ''));
}

export const lineOf = (words: readonly string[]): string => words.map(quoted).join(' ');

export const command: Part<string> = {
  read: ({ TaskTemplate }) => lineOf(TaskTemplate.ContainerSpec.Args ?? []),
  write({ TaskTemplate: { ContainerSpec } }, value) {
    const words = wordsOf(value) ?? [];
    if (words.length) ContainerSpec.Args = words;
    else delete ContainerSpec.Args;
  },
  faults: (value) => (wordsOf(value) ? [] : [{ field: 'command', why: 'quote' }]),
  flags: (value, _, { isNew }) => (isNew ? [] : [['args', lineOf(wordsOf(value) ?? [])]]), // a new service has them behind its image
};

// The command section of the form. It splits arguments with a shell's quoting rules, but expands nothing.
import { shellQuote } from '../text/shell_quote';
import type { Section } from './section';

/** Returns null if a quote is not closed. */
export function splitShellWords(text: string): string[] | null {
  const args = text.match(/(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+|['"\\]/gs) ?? [];
  if (args.some((word) => /^['"\\]$/.test(word))) return null;
  return args.map((word) => word.replace(/'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/gs, (_, single?: string, double?: string, escaped?: string) =>
    single ?? double?.replace(/\\(["\\$`])/g, '$1') ?? escaped ?? ''));
}

export const joinShellWords = (args: readonly string[]): string => args.map(shellQuote).join(' ');

export const command: Section<string> = {
  read: ({ TaskTemplate }) => joinShellWords(TaskTemplate.ContainerSpec.Args ?? []),
  write({ TaskTemplate: { ContainerSpec } }, value) {
    const args = splitShellWords(value) ?? [];
    if (args.length) ContainerSpec.Args = args;
    else delete ContainerSpec.Args;
  },
  validate: (value) => (splitShellWords(value) ? [] : [{ field: 'command', code: 'quote' }]),
  flags: (value, _, { isNew }) => (isNew ? [] : [['args', joinShellWords(splitShellWords(value) ?? [])]]), // `create` takes them after the image.
};

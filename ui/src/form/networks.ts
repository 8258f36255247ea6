import type { Flag, Section } from './section';

/** The networks section of the form, as a list of network IDs. */
export const networks: Section<readonly string[]> = {
  read: (spec) => (spec.TaskTemplate.Networks ?? []).map((item) => item.Target),
  write(spec, value) {
    const before = spec.TaskTemplate.Networks ?? [];
    spec.TaskTemplate.Networks = value.map((id) => before.find((item) => item.Target === id) ?? { Target: id });
  },
  validate: () => [],
  flags: (value, before, { isNew, networkName }): Flag[] => [
    ...before.filter((id) => !value.includes(id)).map((id): Flag => ['network-rm', networkName(id)]),
    ...value.filter((id) => !before.includes(id)).map((id): Flag => [isNew ? 'network' : 'network-add', networkName(id)]),
  ],
};

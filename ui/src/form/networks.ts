import type { Flag, Part } from './section';

/** By their ids. */
export const networks: Part<readonly string[]> = {
  read: (spec) => (spec.TaskTemplate.Networks ?? []).map((one) => one.Target),
  write(spec, value) {
    const before = spec.TaskTemplate.Networks ?? [];
    spec.TaskTemplate.Networks = value.map((id) => before.find((one) => one.Target === id) ?? { Target: id });
  },
  faults: () => [],
  flags: (value, before, { isNew, networkName }): Flag[] => [
    ...before.filter((id) => !value.includes(id)).map((id): Flag => ['network-rm', networkName(id)]),
    ...value.filter((id) => !before.includes(id)).map((id): Flag => [isNew ? 'network' : 'network-add', networkName(id)]),
  ],
};

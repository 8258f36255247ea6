// Finds the volumes whose data stays on a node when a task leaves it.
import type { ServiceSpec } from './spec';

/** A mount without a driver may name a cluster volume. With `device`, the data is elsewhere, such as on an NFS server. */
export function localVolumesOf(spec: ServiceSpec | undefined, clusterVolumes: ReadonlySet<string> = new Set()): string[] {
  const names = (spec?.TaskTemplate.ContainerSpec.Mounts ?? []).flatMap(({ Type, Source, VolumeOptions }) => {
    const driver = VolumeOptions?.DriverConfig;
    const isLocal = Type === 'volume' && (driver?.Name || 'local') === 'local' && driver?.Options?.['device'] === undefined;
    return isLocal && Source && !clusterVolumes.has(Source) ? [Source] : [];
  });
  return [...new Set(names)];
}

// Finds the volumes and bind mounts whose data stays on a node when a task leaves it.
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

const systemPath = /^\/(?:$|(?:dev|etc|lib\/modules|proc|run|sys|var\/run)(?:\/|$))/;

/** Returns the paths on the node that the tasks can write to, apart from those with sockets, devices and settings. */
function boundPathsOf(spec: ServiceSpec): string[] {
  return (spec.TaskTemplate.ContainerSpec.Mounts ?? []).flatMap(({ Type, Source, ReadOnly, VolumeOptions }) => {
    const options = VolumeOptions?.DriverConfig?.Options;
    const path = Type === 'bind' ? Source : /(?:^|,)r?bind(?:,|$)/.test(options?.['o'] ?? '') ? options?.['device'] : undefined;
    return path && !ReadOnly && !systemPath.test(path) ? [path] : [];
  });
}

/** Returns the volumes and paths for which a single replica waits instead of moving. A cluster volume takes its task along. */
export function awaitedDataOf(spec: ServiceSpec | undefined, clusterVolumes: ReadonlySet<string> = new Set()): string[] {
  if (!spec || ['preferred', 'none'].includes(spec.Labels?.['panal.volume-affinity'] ?? '') || spec.Labels?.['panal.autoscale'] !== undefined) return [];
  const hasClusterVolume = (spec.TaskTemplate.ContainerSpec.Mounts ?? []).some(({ Type, Source = '' }) => Type === 'volume' && clusterVolumes.has(Source));
  return hasClusterVolume ? [] : [...localVolumesOf(spec), ...boundPathsOf(spec)];
}

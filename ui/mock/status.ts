// A mock of GET /panal/status. A service's verdict follows its tasks, unless a test has set one.
import { isJob } from '../src/state/rows';
import type { StatusReport, Verdict } from '../src/state/verdict';
import type { World } from './world';

export function verdictsOf(world: World): Verdict[] {
  const derived = [...world.services.values()].filter(({ mode }) => mode !== 'container').map(({ id, name, mode, image = '', stack = '' }): Verdict => {
    const tasks = world.activeTasks(id).filter(({ node }) => !node || world.nodes.get(node)?.state === 'ready');
    const working = tasks.filter((task) => task.state === 'running').length;
    const isPending = tasks.some((task) => !task.node);
    return {
      Type: isJob(mode) ? 'job' : 'service', ID: id, Name: name, Image: image, Group: stack, Working: working, Desired: tasks.length,
      State: isPending ? 'waiting' : working < tasks.length ? 'starting' : 'working', Message: isPending ? 'no node can run the task' : '',
    };
  });
  return [...new Map([...derived, ...world.verdicts].map((verdict) => [verdict.ID, verdict])).values()];
}

export function statusOf(world: World): StatusReport {
  const usage = (memory = 0) => ({ CPUPercent: 12, MemoryBytes: memory, UsedMemoryBytes: memory / 4, DiskBytes: 200 * 2 ** 30, UsedDiskBytes: 140 * 2 ** 30 });
  return {
    Nodes: [...world.nodes.values()].map(({ id, role, state, memory }) => ({ ID: id, Role: role ?? 'standalone', ...(state === 'ready' && { Usage: usage(memory) }) })),
    Workloads: verdictsOf(world),
    OmittedWorkloads: 0,
    Sites: [{ Route: 'www.example.com', Workload: 'tienda', State: 'working', Message: '' }],
    OmittedSites: 0,
    Protection: [{ Name: 'Backups', State: 'stopped', Message: 'not set up' }],
    Problems: [],
    Notes: [],
  };
}

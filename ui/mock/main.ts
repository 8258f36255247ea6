import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { serveProxy } from './proxy';
import { standaloneEngine, largeCluster, homeCluster, failTasksContinuously, withProjects } from './fixtures';
import { MockLab } from './lab';
import { code, serve } from './server';

const { values } = parseArgs({
  options: {
    behind: { type: 'string' },
    port: { type: 'string', default: '8099' },
    nodes: { type: 'string' },
    tasks: { type: 'string' },
    projects: { type: 'string', default: '3' },
    changes: { type: 'string' },
    well: { type: 'boolean', default: false },
    alone: { type: 'boolean', default: false },
    viewer: { type: 'boolean', default: false },
    still: { type: 'boolean', default: false },
  },
});
const built = join(__dirname, '../../built');
const port = Number(values.port);

async function start(): Promise<void> {
  if (values.behind) {
    const { url } = await serveProxy(values.behind, built, port);
    return console.log(`${url}  proxying to ${values.behind}`);
  }
  const nodes = Number(values.nodes ?? 0);
  const fixture = values.alone ? standaloneEngine() : withProjects(homeCluster(values.well, values.still), Number(values.projects));
  const world = nodes ? largeCluster(nodes, Number(values.tasks ?? 10 * nodes), values.still) : fixture;
  if (values.changes) failTasksContinuously(world, Number(values.changes));
  const { url } = await serve(world, built, port, new MockLab(), values.viewer);
  return console.log(`${url}  code ${code}`);
}

void start();

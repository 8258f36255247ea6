// Shows the daemon's list of problems, which is the one that `panal doctor` prints. Its sentences are in English.
import { useState } from 'preact/hooks';
import { messageOf } from '../api/client';
import { Age } from '../components/age';
import { Command } from '../components/command';
import { stackPath } from '../projects/project_api';
import { WithCode } from '../components/with_code';
import type { Cluster } from '../state/cluster';
import type { Problem } from '../state/rows';
import { defineMessages } from '../text/messages';
import type { Notice } from './notice';

const msg = defineMessages({
  volume: ['Volume {name}', 'Volumen {name}'],
  service: ['Service {name}', 'Servicio {name}'],
  stack: ['Stack {name}', 'Stack {name}'],
  container: ['Container {name}', 'Contenedor {name}'],
  route: ['Route of {name}', 'Ruta de {name}'],
  certificate: ['Certificate of {name}', 'Certificado de {name}'],
  image: ['Image {name}', 'Imagen {name}'],
  node: ['Node {name}', 'Nodo {name}'],
  backups: ['Backups', 'Copias de seguridad'],
  alert: ['Alerts', 'Alertas'],
  swarm: ['Swarm', 'Swarm'],
  fixes: ['Causes and fixes', 'Causas y soluciones'],
  since: ['for {t}', 'desde hace {t}'],
  hint: ['hint', 'consejo'],
  ifLost: ['The commands apply only if {node} will not return.', 'Los comandos solo se aplican si {node} no va a volver.'],
  ifManagersLost: ['The commands apply only if the managers will not return.', 'Los comandos solo se aplican si los managers no van a volver.'],
  runOn: ['Run on {node}:', 'Ejecuta en {node}:'],
  runOnManager: ['Run on a manager:', 'Ejecuta en un manager:'],
  dismiss: ['Dismiss the failure', 'Descartar el fallo'],
  hidden: ['Run panal doctor for the details.', 'Ejecuta panal doctor para ver los detalles.'],
});

/** The live notices report all problems of these kinds, sooner and in the user's language. */
const liveKinds = new Set(['node-down', 'node-left', 'path-blocked', 'update-paused', 'plain-transport']);

function titleOf(problem: Problem): string {
  if (problem.service) return msg('service', { name: problem.service });
  const [type = '', name = '', ...rest] = (problem.object ?? '').split('/');
  if (type === 'backups' || type === 'alert') return msg(type);
  if (type === 'container') return msg(type, { name: rest.at(-1) });
  if (type === 'image') return msg(type, { name: [name, ...rest].join('/') });
  if (type === 'stack' || type === 'volume' || type === 'route' || type === 'certificate') return msg(type, { name });
  return problem.node ? msg('node', { name: problem.node }) : msg('swarm');
}

/** A read-only view has no objects, so the position tells its problems apart. */
const keyOf = (problem: Problem, index: number): string => `problem ${problem.kind} ${problem.object ?? index}`;

/** Returns a notice for each problem that none of the `live` notices reports. */
export function problemNotices(cluster: Cluster, live: readonly Notice[]): Notice[] {
  const failing = new Set(live.map(({ level, selection }) => level !== 'info' && selection.kind === 'service' && cluster.service(selection.id)?.name));
  const containers = new Set(live.flatMap(({ level, verdict }) => (level !== 'info' && verdict?.Type === 'container' ? [verdict.Node, verdict.NodeID].map((node) => `container/${node ?? ''}/${verdict.Name}`) : [])));
  const isReported = (problem: Problem) => liveKinds.has(problem.kind) || containers.has(problem.object ?? '') || (problem.check === 'service' && failing.has(problem.service));
  return cluster.problems.value.flatMap((problem, index): Notice[] => isReported(problem) ? [] : [{
    key: keyOf(problem, index), level: problem.hint ? 'info' : 'bad', shape: problem.hint ? 'wait' : 'fail', title: titleOf(problem),
    detail: () => problem.message ?? msg('hidden'), selection: { kind: 'news' }, isListed: true,
  }]);
}

/** The button stays disabled until the daemon's next list omits the problem. */
function DismissFailure({ cluster, stack }: { cluster: Cluster; stack: string }) {
  const [isSent, setSent] = useState(false);
  const [error, setError] = useState('');
  const dismiss = () => {
    setSent(true);
    setError('');
    cluster.engine.post(stackPath(stack, 'dismiss')).catch((cause: unknown) => {
      setSent(false);
      setError(messageOf(cause));
    });
  };
  return (
    <>
      <p><button type="button" class="button" disabled={isSent} onClick={dismiss}>{msg('dismiss')}</button></p>
      {error && <p class="bad" role="alert">{error}</p>}
    </>
  );
}

const failedStackOf = ({ kind, object = '' }: Problem): string => (kind === 'deployment-failed' ? object.slice('stack/'.length) : '');

export function ProblemList({ cluster }: { cluster: Cluster }) {
  const problems = cluster.problems.value;
  if (!problems.length) return null;
  return (
    <section class="problems">
      <h3>{msg('fixes')}</h3>
      {problems.map((problem, index) => (
        <div key={keyOf(problem, index)} class={`reason ${problem.hint ? 'is-over' : ''}`}>
          <h4>{titleOf(problem)} <span class="muted small">{problem.hint ? msg('hint') : <Age since={problem.since} format={(t) => msg('since', { t })} />}</span></h4>
          <p>{problem.message ?? msg('hidden')}</p>
          {problem.fix && <p class="muted"><WithCode text={problem.fix} /></p>}
          {problem.commands && problem.remedy === 'start-node' && <p class="small">{problem.node ? msg('ifLost', { node: problem.node }) : msg('ifManagersLost')}</p>}
          {failedStackOf(problem) && cluster.rights.has('deploy') && <DismissFailure key={problem.since} cluster={cluster} stack={failedStackOf(problem)} />}
          {problem.commands && <p class="small">{problem.run_on ? msg('runOn', { node: problem.run_on }) : msg('runOnManager')}</p>}
          {problem.commands?.map((line) => <Command key={line} line={line} />)}
        </div>
      ))}
    </section>
  );
}

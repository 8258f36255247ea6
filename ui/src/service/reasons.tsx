// Why something does not run, node by node, and the commands that would help. Reasons come as codes with parameters.
import { needInWords, reasonInWords } from '../cluster/pending_reasons';
import { failureLong } from '../cluster/format';
import { isViewer } from '../api/session';
import { Aged } from '../components/age';
import { Command } from '../components/command';
import type { Card } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { useDesk } from '../state/view_state';
import { tagOf } from '../state/events';
import type { ServiceRow, TaskRow } from '../state/rows';
import { quoted } from '../text/shell_quote';
import { speak } from '../text/messages';

const say = speak({
  waits: ['{task} has been pending for {t}', '{task} está pendiente desde hace {t}'],
  others: ['{n} more task is pending.|{n} more tasks are pending.', 'Hay {n} tarea pendiente más.|Hay {n} tareas pendientes más.'],
  moreNodes: ['and {n} more node|and {n} more nodes', 'y {n} nodo más|y {n} nodos más'],
  helps: ['Possible fixes', 'Posibles soluciones'],

  failed: ['{task} failed {t} ago', '{task} falló hace {t}'],
  failedOn: ['On {node}: {why}.', 'En {node}: {why}.'],
  again: ['It has failed {n} times in the last few minutes and is restarted each time.', 'Falló {n} veces en los últimos minutos y se reinicia cada vez.'],
  over: ['It is running again.', 'Ya está de nuevo en ejecución.'],
  seeLog: ['Check the logs below for the cause.', 'Busca la causa en los logs, más abajo.'],
  goBack: ['If the failures began with the last update, roll it back:', 'Si los fallos empezaron con la última actualización, reviértela:'],
  moreMemory: ['Raise the memory limit:', 'Aumenta el límite de memoria:'],

  halted: ['The update is paused', 'La actualización está en pausa'],
  haltedWhat: ['{done} of {total} tasks run {tag}; the others are unchanged.', '{done} de {total} tareas ejecutan {tag}; las demás no cambiaron.'],
});

const mostNodes = 8;

function NoPlace({ cluster, tasks }: { cluster: Cluster; tasks: readonly TaskRow[] }) {
  const [task] = tasks;
  if (!task) return null;
  const { nodes = [], more = 0, help = [] } = task.why ?? {};
  const text = nodes.length ? '' : needInWords(task.why, (id) => cluster.nodeName(id));
  const rest = more + Math.max(0, nodes.length - mostNodes);
  return (
    <section class="reason">
      <h3><Aged since={task.created ?? 0} say={(t) => say('waits', { task: cluster.taskName(task), t })} /></h3>
      {tasks.length > 1 && <p>{say('others', { n: tasks.length - 1 })}</p>}
      {text && <p>{text}</p>}
      {nodes.length > 0 && (
        <ul>
          {nodes.slice(0, mostNodes).map((reason) => (
            <li key={reason.node}><span class="cut">{cluster.nodeName(reason.node)}</span><span class="muted">{reasonInWords(reason)}</span></li>
          ))}
          {rest > 0 && <li class="muted">{say('moreNodes', { n: rest })}</li>}
        </ul>
      )}
      {!isViewer && help.length > 0 && <h3>{say('helps')}</h3>}
      {!isViewer && help.map(({ command }) => <Command key={command} line={command} />)}
    </section>
  );
}

function Failing({ cluster, service, card }: { cluster: Cluster; service: ServiceRow; card: Card }) {
  const { task, failures = 1 } = card;
  const lasts = !card.healed && (failures > 1 || (service.update?.state?.endsWith('paused') ?? false)); // a single failure heals in a moment
  const why = failureLong(task);
  const isMemory = /memory|memoria/i.test(why);
  return (
    <section class={`reason ${card.healed ? 'is-over' : ''}`}>
      <h3><Aged since={task.since ?? 0} say={(t) => say('failed', { task: cluster.taskName(task), t })} /></h3>
      <p>{say('failedOn', { node: cluster.nodeName(task.node), why })}{failures > 1 && ` ${say('again', { n: failures })}`}</p>
      {card.healed ? <p class="muted">{say('over')}</p> : !isViewer && <p class="muted">{say('seeLog')}</p>}
      {isMemory && !isViewer && <><p>{say('moreMemory')}</p><Command line={`docker service update --limit-memory 1g ${quoted(service.name)}`} /></>}
      {!isMemory && lasts && service.previous && <><p>{say('goBack')}</p><Command line={`docker service rollback ${quoted(service.name)}`} /></>}
    </section>
  );
}

export function Reasons({ service }: { service: ServiceRow }) {
  const { cluster } = useDesk();
  void cluster.beat.value;
  const cards = [...cluster.allCards()].filter((card) => card.task.service === service.id);
  const waiting = cards.filter((card) => card.shape === 'wait').map((card) => card.task);
  // What runs again keeps its place for a while: nothing jumps the moment it is well.
  const [failing] = cards.filter((card) => card.shape === 'fail').sort((a, b) => Number(a.healed ?? false) - Number(b.healed ?? false) || (b.task.since ?? 0) - (a.task.since ?? 0));
  const { update } = service;
  const isHalted = update?.state?.endsWith('paused');
  return (
    <>
      {isHalted && (
        <section class="reason">
          <h3>{say('halted')}</h3>
          <p>{say('haltedWhat', { done: update?.done ?? 0, total: update?.total ?? 0, tag: tagOf(service.image) })}</p>
          {update?.message && <p class="muted">{update.message}</p>}
        </section>
      )}
      <NoPlace cluster={cluster} tasks={waiting} />
      {failing && <Failing cluster={cluster} service={service} card={failing} />}
    </>
  );
}

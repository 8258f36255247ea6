// Explains why a service's tasks are pending or failing, and suggests commands that may help.
import { describePendingReason, describeNodeReason } from '../cluster/pending_reasons';
import { failureLong } from '../cluster/format';
import { isViewer } from '../api/session';
import { Age } from '../components/age';
import { Command } from '../components/command';
import type { Card } from '../state/cards';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import { tagOf } from '../state/events';
import type { ServiceRow, TaskRow } from '../state/rows';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import { LastLines } from './log';

const msg = defineMessages({
  waits: ['{task} has been pending for {t}', '{task} está pendiente desde hace {t}'],
  others: ['{n} more task is pending.|{n} more tasks are pending.', 'Hay {n} tarea pendiente más.|Hay {n} tareas pendientes más.'],
  moreNodes: ['and {n} more node|and {n} more nodes', 'y {n} nodo más|y {n} nodos más'],
  helps: ['Possible fixes', 'Posibles soluciones'],

  failed: ['{task} failed {t} ago', '{task} falló hace {t}'],
  failedOn: ['On {node}: {why}.', 'En {node}: {why}.'],
  again: ['It has failed {n} times in the last few minutes and is restarted each time.', 'Falló {n} veces en los últimos minutos y se reinicia cada vez.'],
  over: ['It is running again.', 'Ya está de nuevo en ejecución.'],
  seeLog: ['Check the logs for the cause.', 'Busca la causa en los logs.'],
  goBack: ['If the failures began with the last update, roll it back:', 'Si los fallos empezaron con la última actualización, reviértela:'],
  moreMemory: ['Raise the memory limit:', 'Aumenta el límite de memoria:'],

  paused: ['The update is paused', 'La actualización está en pausa'],
  pausedDetail: ['{done} of {total} tasks run {tag}; the others are unchanged.', '{done} de {total} tareas ejecutan {tag}; las demás no cambiaron.'],
});

const maxNodes = 8;

function PendingReasons({ cluster, tasks }: { cluster: Cluster; tasks: readonly TaskRow[] }) {
  const [task] = tasks;
  if (!task) return null;
  const { nodes = [], more: omitted = 0, help = [] } = task.why ?? {};
  const text = nodes.length ? '' : describePendingReason(task.why, (id) => cluster.nodeName(id));
  const rest = omitted + Math.max(0, nodes.length - maxNodes);
  return (
    <section class="reason">
      <h3><Age since={task.created ?? 0} format={(t) => msg('waits', { task: cluster.taskName(task), t })} /></h3>
      {tasks.length > 1 && <p>{msg('others', { n: tasks.length - 1 })}</p>}
      {text && <p>{text}</p>}
      {nodes.length > 0 && (
        <ul>
          {nodes.slice(0, maxNodes).map((reason) => (
            <li key={reason.node}><span class="cut">{cluster.nodeName(reason.node)}</span><span class="muted">{describeNodeReason(reason)}</span></li>
          ))}
          {rest > 0 && <li class="muted">{msg('moreNodes', { n: rest })}</li>}
        </ul>
      )}
      {!isViewer && help.length > 0 && <h3>{msg('helps')}</h3>}
      {!isViewer && help.map(({ command }) => <Command key={command} line={command.replace(/^docker /, 'panal ')} />)}
    </section>
  );
}

function Failing({ cluster, service, card }: { cluster: Cluster; service: ServiceRow; card: Card }) {
  const { task, failures = 1 } = card;
  const isPersistent = !card.recovered && (failures > 1 || (service.update?.state?.endsWith('paused') ?? false)); // A single failure usually recovers quickly.
  const reason = failureLong(task);
  const isMemory = /memory|memoria/i.test(reason);
  return (
    <section class={`reason ${card.recovered ? 'is-over' : ''}`}>
      <h3><Age since={task.since ?? 0} format={(t) => msg('failed', { task: cluster.taskName(task), t })} /></h3>
      <p>{msg('failedOn', { node: cluster.nodeName(task.node), why: reason })}{failures > 1 && ` ${msg('again', { n: failures })}`}</p>
      {service.mode !== 'container' && task.container && cluster.rights.has('logs') && <LastLines task={task.id} />}
      {card.recovered ? <p class="muted">{msg('over')}</p> : !isViewer && <p class="muted">{msg('seeLog')}</p>}
      {isMemory && !isViewer && <><p>{msg('moreMemory')}</p><Command line={`panal service update --limit-memory 1g ${shellQuote(service.name)}`} /></>}
      {!isMemory && isPersistent && service.previous && <><p>{msg('goBack')}</p><Command line={`panal service rollback ${shellQuote(service.name)}`} /></>}
    </section>
  );
}

export function Reasons({ service }: { service: ServiceRow }) {
  const { cluster } = useViewState();
  void cluster.cardsVersion.value;
  const cards = [...cluster.allCards()].filter((card) => card.task.service === service.id && !card.verdict);
  const waiting = cards.filter((card) => card.shape === 'wait').map((card) => card.task);
  // A recovered failure stays for a while, so that the layout does not jump.
  const [failing] = cards.filter((card) => card.shape === 'fail').sort((a, b) => Number(a.recovered ?? false) - Number(b.recovered ?? false) || (b.task.since ?? 0) - (a.task.since ?? 0));
  const { update } = service;
  const isPaused = update?.state?.endsWith('paused');
  return (
    <>
      {isPaused && (
        <section class="reason">
          <h3>{msg('paused')}</h3>
          <p>{msg('pausedDetail', { done: update?.done ?? 0, total: update?.total ?? 0, tag: tagOf(service.image) })}</p>
          {update?.message && <p class="muted">{update.message}</p>}
        </section>
      )}
      <PendingReasons cluster={cluster} tasks={waiting} />
      {failing && <Failing cluster={cluster} service={service} card={failing} />}
    </>
  );
}

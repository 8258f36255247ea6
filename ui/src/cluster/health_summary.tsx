// The health summary at the top of the Projects and Nodes pages. Its height and the positions of its notices stay fixed as they
// change.
import { useComputed } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { medium, narrow } from '../theme/media';
import { Age } from '../components/age';
import { Icon } from '../components/icon';
import type { Shape } from '../state/rows';
import { hrefOf, serviceHref } from '../state/addresses';
import type { Cluster } from '../state/cluster';
import { isUnknown, needsAttention } from '../state/verdict';
import { type SelectedItem, type ViewState, useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { describeEvent, keyOf, shapeOf } from './recent_events';
import type { Notice } from './notice';
import { noticesOf } from './notices';
import { assignPositions } from './stable_positions';
import { awaitsVerdict, verdictsOf } from './verdicts';

const msg = defineMessages({
  well: ['Healthy', 'Todo en orden'],
  look: ['{n} problem|{n} problems', '{n} problema|{n} problemas'],
  down: ['{n} service is down|{n} services are down', '{n} servicio caído|{n} servicios caídos'],
  containersDown: ['{n} container is down|{n} containers are down', '{n} contenedor caído|{n} contenedores caídos'],
  workloadsDown: ['{n} workloads are down', '{n} cargas de trabajo caídas'],
  sitesDown: ['{n} site is down|{n} sites are down', '{n} sitio caído|{n} sitios caídos'],
  attention: ['Select a problem to see its cause.', 'Elige un problema para ver su causa.'],
  checking: ['Checking the status', 'Comprobando el estado'],
  outdated: ['Status unknown', 'Estado desconocido'],
  outdatedWhy: ['The daemon has not reported its status. Retrying.', 'El daemon no ha informado de su estado. Reintentando.'],
  partly: ['Status incomplete', 'Estado incompleto'],
  partlyWhy: ['Unknown: {services}', 'Se desconoce: {services}'],
  starting: ['Starting', 'Iniciando'],
  startingWhy: ['Not ready yet: {services}', 'Todavía sin iniciar: {services}'],
  allAnswer: ['All services are available', 'Todos los servicios disponibles'],
  noServices: ['No services yet', 'Todavía no hay servicios'],
  silent: ['Unavailable: {services}', 'No disponibles: {services}'],
  cutOff: ['No connection', 'Sin conexión'],
  cutOffWhy: ['Showing the last known state. Reconnecting.', 'Último estado conocido. Reconectando.'],
  more: ['and {n} more notifications', 'y {n} avisos más'],
  all: ['All notifications', 'Todos los avisos'],
  nodes: ['{n} node ready|{n} nodes ready', '{n} nodo listo|{n} nodos listos'],
  managers: ['{m} managers; {k} can fail safely.', '{m} managers; fallos tolerados: {k}.'],
  oneManager: ['One manager, so no failover.', 'Un solo manager, sin redundancia.'],
  tasks: ['{a} of {b} tasks running', '{a} de {b} tareas activas'],
  services: ['{n} service.|{n} services.', '{n} servicio.|{n} servicios.'],
  alone: ['A single server', 'Un solo servidor'],
  aloneWhy: ['This node is not in a swarm.', 'Este nodo no está en un swarm.'],
  worker: ["Showing only this worker's tasks", 'Solo las tareas de este worker'],
  workerWhy: ['To see the whole swarm, connect to a manager: {managers}.', 'Para ver todo el swarm, conéctate a un manager: {managers}.'],
  ago: ['{t} ago', 'hace {t}'],
  backup: ['Last backup {t} ago', 'Última copia hace {t}'],
  complete: ['It is complete.', 'Está completa.'],
  partial: ['It is partial.', 'Está incompleta.'],
  failed: ['It has failed.', 'Ha fallado.'],
  last: ['Last change {t} ago', 'Último cambio hace {t}'],
});

function NoticeDetail({ notice }: { notice: Notice }) {
  return notice.since ? <Age since={notice.since} format={notice.detail} /> : <>{notice.detail('')}</>;
}

/** Opens an item in the side panel, or else goes to its page. */
function open(view: ViewState, item: SelectedItem, event: Event, opensPage: boolean): void {
  if (!opensPage) view.open(item, event);
  else location.hash = item.kind === 'service' ? serviceHref(view.cluster, item.id) : item.kind === 'node' ? hrefOf('nodes', item.id) : hrefOf('problems');
}

export function NoticeButton({ notice, opensPage = false }: { notice: Notice; opensPage?: boolean }) {
  const view = useViewState();
  const isInfo = notice.level === 'info';
  const tone = isInfo ? (opensPage || notice.hue === undefined || notice.shape === 'fail' ? 'muted' : `tinted h${notice.hue}`) : 'bad';
  return (
    <button type="button" class={`notice ${isInfo ? 'info' : ''}`} data-key={`notice-${notice.key}`} onClick={(event) => open(view, notice.selection, event, opensPage)}>
      <Icon of={notice.shape} tone={tone} />
      <span class="title cut" title={notice.title}>{notice.title}</span>
      <span class="why"><NoticeDetail notice={notice} /></span>
    </button>
  );
}

function Fact({ title, detail, shape = 'ok' }: { title: preact.ComponentChildren; detail: preact.ComponentChildren; shape?: Shape | 'ok' }) {
  return (
    <div class="notice info">
      <Icon of={shape} tone="muted" />
      <span class="title cut">{title}</span>
      <span class="why">{detail}</span>
    </div>
  );
}

function Facts({ cluster, capacity }: { cluster: Cluster; capacity: number }) {
  void cluster.cardsVersion.value;
  const nodes = cluster.nodes.value;
  const managers = nodes.filter((node) => node.role === 'manager').length;
  const cards = [...cluster.allCards()].filter((card) => card.shape !== 'gone' && card.shape !== 'fail' && card.shape !== 'done' && cluster.service(card.task.service)?.node === undefined);
  const [last] = cluster.events.value;
  const backup = cluster.backup.value;
  const mayFail = Math.floor((managers - 1) / 2);
  const about = cluster.info.value;
  const nodeFacts = {
    manager: [msg('nodes', { n: nodes.length }), managers > 1 ? msg('managers', { m: managers, k: mayFail }) : msg('oneManager')],
    worker: [msg('worker'), msg('workerWhy', { managers: about?.managers.join(', ') })],
    none: [msg('alone'), msg('aloneWhy')],
  } as const;
  const [title, detail] = nodeFacts[about?.swarm ?? 'manager'];
  return (
    <>
      <Fact title={title} detail={detail} />
      {cards.length > 0 && <Fact title={msg('tasks', { a: cards.filter((card) => card.shape === 'run').length, b: cards.length })} detail={msg('services', { n: cluster.services.value.length })} />}
      {backup.time && backup.result && <Fact title={<Age since={backup.time} format={(t) => msg('backup', { t })} />} detail={msg(backup.result)} />}
      {last && (!backup.time || capacity > 3) && <Fact title={<Age since={last.time} format={(t) => msg('last', { t })} />} detail={describeEvent(cluster, last)} />}
    </>
  );
}

/** Fills unused notice positions with recent events on phones, which do not show the event list. */
function LatestEvents({ cluster, max }: { cluster: Cluster; max: number }) {
  const latest = cluster.events.value.slice(0, max);
  return <>{latest.map((item) => <Fact key={keyOf(item)} shape={shapeOf[item.kind]} title={describeEvent(cluster, item)} detail={<Age since={item.time} format={(t) => msg('ago', { t })} />} />)}</>;
}

const maxNames = 10;
const listNames = (names: readonly string[]) => ({ services: names.slice(0, maxNames).join(', ') + (names.length > maxNames ? ', \u2026' : '') });

/** "Healthy" is what remains when the status is current and nothing in it is wrong, unknown or still starting. */
function headlineOf(cluster: Cluster, notices: readonly Notice[]): { title: string; subtitle: string; isBad?: boolean } {
  if (!cluster.feed.live.value) return { title: msg('cutOff'), subtitle: msg('cutOffWhy'), isBad: true };
  const freshness = cluster.status.freshness.value;
  if (freshness === 'outdated' || freshness === 'unsupported') return { title: msg('outdated'), subtitle: msg('outdatedWhy'), isBad: true };
  if (freshness === 'checking') return { title: msg('checking'), subtitle: '' };

  const down = notices.flatMap(({ level, verdict }) => (level === 'down' && verdict ? [verdict] : []));
  if (down.length) {
    const containers = down.filter(({ Type }) => Type === 'container').length;
    const title = msg(!containers ? 'down' : containers === down.length ? 'containersDown' : 'workloadsDown', { n: down.length });
    return { title, subtitle: msg('silent', listNames(down.map(({ Name }) => Name))), isBad: true };
  }
  const problems = notices.filter(({ level }) => level === 'bad').length;
  if (problems) return { title: msg('look', { n: problems }), subtitle: msg('attention') };
  const report = cluster.status.report.value;
  const sites = report?.Sites.filter(({ State }) => needsAttention(State)).map(({ Route, Workload }) => Route || Workload) ?? [];
  if (sites.length) return { title: msg('sitesDown', { n: sites.length }), subtitle: msg('silent', listNames(sites)), isBad: true };
  // The status can have a problem a few seconds before the feed does.
  if (report?.Problems.length && cluster.problems.value.every(({ hint }) => hint)) return { title: msg('checking'), subtitle: '' };
  if (awaitsVerdict(cluster)) return { title: msg('checking'), subtitle: '' };

  const verdicts = verdictsOf(cluster);
  const unknown = verdicts.filter(({ State }) => isUnknown(State)).map(({ Name }) => Name);
  if (unknown.length) return { title: msg('partly'), subtitle: msg('partlyWhy', listNames(unknown)) };
  const starting = verdicts.filter(({ State }) => State === 'starting').map(({ Name }) => Name);
  if (starting.length) return { title: msg('starting'), subtitle: msg('startingWhy', listNames(starting)) };
  const swarm = cluster.info.value?.swarm;
  return { title: msg('well'), subtitle: msg(swarm === 'worker' ? 'worker' : verdicts.length ? 'allAnswer' : 'noServices') };
}

export function HealthSummary({ opensPages = false }: { opensPages?: boolean }) {
  const view = useViewState();
  const { cluster } = view;
  const notices = useComputed(() => noticesOf(cluster)).value;
  const { title, subtitle, isBad } = headlineOf(cluster, notices);
  const count = notices.filter((notice) => notice.level !== 'info').length;
  // Show the number of problems in the browser tab.
  useEffect(() => {
    document.title = count ? `(${count}) Panal` : 'Panal';
  }, [count]);
  const capacity = narrow.value || medium.value ? 3 : 4;
  const hasOverflow = notices.length > capacity;
  const max = hasOverflow ? capacity - 1 : capacity;
  const shown = notices.slice(0, max);
  const positions = useRef<(string | null)[]>([]);
  // The first status completes the list, which is then placed by severity.
  const hadStatus = useRef(false);
  positions.current = assignPositions(hadStatus.current ? positions.current.slice(0, max) : [], shown.map((notice) => notice.key));
  hadStatus.current = cluster.status.report.value !== null;

  return (
    <section class="health-summary">
      <div class="headline" role="status">
        <h1 class={isBad ? 'bad' : ''}>{title}</h1>
        <p class="muted" title={subtitle}>{subtitle}</p>
      </div>
      <div class="notices">
        {!notices.length && <Facts cluster={cluster} capacity={capacity} />}
        {positions.current.map((key, position) => {
          const notice = shown.find((item) => item.key === key);
          return notice ? <NoticeButton key={notice.key} notice={notice} opensPage={opensPages} /> : <span key={position} />;
        })}
        {narrow.value && !opensPages && notices.length > 0 && <LatestEvents cluster={cluster} max={max - positions.current.length} />}
        {hasOverflow && (
          <button type="button" class="notice info more" data-key="notice-more" onClick={(event) => open(view, { kind: 'news' }, event, opensPages)}>
            <span />
            <span class="title">{msg('more', { n: notices.length - shown.length })}</span>
            <span class="why">{msg('all')}</span>
          </button>
        )}
      </div>
    </section>
  );
}

// The sites, the data protection and the skipped checks of `panal status`, below the list of services.
import { Icon } from '../components/icon';
import { type WorkloadState, needsAttention, shapeOfState } from '../state/verdict';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { stateLabel } from './format';

const msg = defineMessages({
  sites: ['Sites', 'Sitios'],
  protection: ['Data protection', 'Protección de datos'],
  notes: ['Not checked', 'Sin comprobar'],
  more: ['and {n} more in panal status', 'y {n} más en panal status'],
});

const maxRows = 5;

function Row({ name, state, message }: { name: string; state: WorkloadState; message: string }) {
  const tone = needsAttention(state) ? 'bad' : 'muted';
  return (
    <li title={stateLabel(state)}>
      <Icon of={state === 'working' ? 'ok' : state === 'stopped' ? 'dot' : shapeOfState(state)} tone={tone} />
      <span>{name} <span class={tone}>{message || stateLabel(state)}</span></span>
    </li>
  );
}

const More = ({ n }: { n: number }) => (n > 0 ? <p class="muted">{msg('more', { n })}</p> : null);

export function Overview() {
  const report = useViewState().cluster.status.report.value;
  if (!report) return null;
  const { Sites, OmittedSites, Protection, Notes } = report;
  return (
    <div class="overview small">
      {Sites.length > 0 && <h3>{msg('sites')}</h3>}
      <ul>{Sites.slice(0, maxRows).map((site, i) => <Row key={i} name={site.Route} state={site.State} message={site.Message} />)}</ul>
      <More n={Sites.length + OmittedSites - maxRows} />
      {Protection.length > 0 && <h3>{msg('protection')}</h3>}
      <ul>{Protection.map((item, i) => <Row key={i} name={item.Name} state={item.State} message={item.Message} />)}</ul>
      {Notes.length > 0 && <h3>{msg('notes')}</h3>}
      {Notes.slice(0, maxRows).map((note, i) => <p key={i} class="muted">{note}</p>)}
      <More n={Notes.length - maxRows} />
    </div>
  );
}

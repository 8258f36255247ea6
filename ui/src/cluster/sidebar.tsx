// The sidebar, which shows either the list of services or the selected item. On phones, the selected item is a sheet.
import { useComputed } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { ActionDialog } from '../actions/action_dialog';
import { narrow } from '../theme/media';
import { Icon } from '../components/icon';
import { ServicePanel } from '../service/service_panel';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { JoinPanel } from './join_panel';
import { NetworkPanel } from './network_panel';
import { NodePanel } from './node_panel';
import { noticesOf } from './notices';
import { ProblemList } from './problems';
import { Services } from './services';
import { NoticeButton } from './health_summary';

const msg = defineMessages({
  back: ['Services', 'Servicios'],
  all: ['All notifications', 'Todos los avisos'],
  gone: ['This item no longer exists.', 'Este elemento ya no existe.'],
});

function AllNotices() {
  const { cluster } = useViewState();
  const notices = useComputed(() => noticesOf(cluster).filter((notice) => !notice.isListed)).value;
  return (
    <div class="detail">
      <h2 tabIndex={-1}><span>{msg('all')}</span></h2>
      <section>{notices.map((notice) => <NoticeButton key={notice.key} notice={notice} />)}</section>
      <ProblemList cluster={cluster} />
    </div>
  );
}

function SelectedPanel() {
  const { cluster, selected } = useViewState();
  void cluster.services.value;
  void cluster.nodes.value;
  void cluster.status.verdicts.value;
  const selection = selected.value;
  if (selection?.kind === 'news') return <AllNotices />;
  if (selection?.kind === 'join') return <JoinPanel />;
  const service = selection?.kind === 'service' && cluster.service(selection.id);
  if (service) return <ServicePanel key={service.id} service={service} />;
  const node = selection?.kind === 'node' && cluster.node(selection.id);
  if (node) return <NodePanel key={node.id} node={node} />;
  const network = selection?.kind === 'network' && cluster.networks.value.find((item) => item.id === selection.id);
  if (network) return <NetworkPanel key={network.id} network={network} />;
  return <div class="detail"><p class="muted">{msg('gone')}</p></div>;
}

export function Sidebar() {
  const view = useViewState();
  const sidebar = useRef<HTMLElement>(null);
  const selection = view.selected.value;
  const action = view.action.value;
  const key = selection && ('id' in selection ? selection.id : selection.kind);
  // Move the focus to the panel for keyboard users.
  useEffect(() => {
    if (key && document.activeElement?.matches(':focus-visible')) sidebar.current?.querySelector<HTMLElement>('.detail h2')?.focus();
  }, [key]);
  // On phones, scroll the nodes into view above the sheet, and restore the position when it closes.
  const isSheet = narrow.value && selection !== null;
  useLayoutEffect(() => {
    if (!isSheet) return undefined;
    const before = scrollY;
    const nodes = (document.querySelector('.node.selected') ?? document.querySelector('.nodes'))?.getBoundingClientRect().top ?? 0;
    scrollTo(0, nodes + before - 8);
    return () => scrollTo(0, before);
  }, [isSheet]);
  return (
    <aside class={`sidebar ${selection ? 'is-open' : ''}`} ref={sidebar}>
      <Services />
      {!selection && action && <ActionDialog key={action.kind} action={action} />}
      {selection && (
        <div class="sheet">
          <div class="back"><button type="button" class="quiet" onClick={() => view.back()}><Icon of="back" />{msg('back')}</button></div>
          <SelectedPanel />
          {action && <ActionDialog key={`${action.kind} ${action.target}`} action={action} />}
        </div>
      )}
    </aside>
  );
}

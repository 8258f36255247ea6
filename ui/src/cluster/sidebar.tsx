// Always there: the services, or one thing in their place. Opening it moves nothing. On phones it is a sheet.
import { useComputed } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { Ask } from '../actions/action_dialog';
import { narrow } from '../theme/media';
import { Icon } from '../components/icon';
import { ServicePanel } from '../service/service_panel';
import { useDesk } from '../state/view_state';
import { speak } from '../text/messages';
import { JoinPanel } from './join_panel';
import { NetworkPanel } from './network_panel';
import { NodePanel } from './node_panel';
import { noticesOf } from './notices';
import { Services } from './services';
import { NoticeButton } from './health_summary';

const say = speak({
  back: ['Services', 'Servicios'],
  all: ['All notifications', 'Todos los avisos'],
  gone: ['This item no longer exists.', 'Este elemento ya no existe.'],
});

function News() {
  const { cluster } = useDesk();
  const notices = useComputed(() => noticesOf(cluster)).value;
  return (
    <div class="detail">
      <h2 tabIndex={-1}><span>{say('all')}</span></h2>
      <section>{notices.map((notice) => <NoticeButton key={notice.key} notice={notice} />)}</section>
    </div>
  );
}

function Picked() {
  const { cluster, picked } = useDesk();
  void cluster.services.value;
  void cluster.nodes.value;
  const pick = picked.value;
  if (pick?.kind === 'news') return <News />;
  if (pick?.kind === 'join') return <JoinPanel />;
  const service = pick?.kind === 'service' && cluster.service(pick.id);
  if (service) return <ServicePanel key={service.id} service={service} />;
  const node = pick?.kind === 'node' && cluster.node(pick.id);
  if (node) return <NodePanel key={node.id} node={node} />;
  const network = pick?.kind === 'network' && cluster.networks.value.find((one) => one.id === pick.id);
  if (network) return <NetworkPanel key={network.id} network={network} />;
  return <div class="detail"><p class="muted">{say('gone')}</p></div>;
}

export function Rail() {
  const desk = useDesk();
  const rail = useRef<HTMLElement>(null);
  const pick = desk.picked.value;
  const question = desk.question.value;
  const key = pick && ('id' in pick ? pick.id : pick.kind);
  // Who came by keyboard goes along.
  useEffect(() => {
    if (key && document.activeElement?.matches(':focus-visible')) rail.current?.querySelector<HTMLElement>('.detail h2')?.focus();
  }, [key]);
  // On a phone the nodes stand above the sheet, and the page returns to where it was.
  const isSheet = narrow.value && pick !== null;
  useLayoutEffect(() => {
    if (!isSheet) return undefined;
    const before = scrollY;
    const nodes = (document.querySelector('.node.picked') ?? document.querySelector('.nodes'))?.getBoundingClientRect().top ?? 0;
    scrollTo(0, nodes + before - 8);
    return () => scrollTo(0, before);
  }, [isSheet]);
  return (
    <aside class={`rail ${pick ? 'is-open' : ''}`} ref={rail}>
      <Services />
      {!pick && question && <Ask key={question.kind} question={question} />}
      {pick && (
        <div class="sheet">
          <div class="back"><button type="button" class="quiet" onClick={() => desk.back()}><Icon of="back" />{say('back')}</button></div>
          <Picked />
          {question && <Ask key={`${question.kind} ${question.about}`} question={question} />}
        </div>
      )}
    </aside>
  );
}

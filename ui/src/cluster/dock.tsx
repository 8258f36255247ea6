// The wide panel below the nodes, which shows a service's logs or a terminal in a task.
import { Icon } from '../components/icon';
import { Log, logSourcesOf } from '../service/log';
import { Shell } from '../service/shell';
import { isContainer } from '../state/rows';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { onNode } from './format';

const msg = defineMessages({
  log: ['Logs of {name}', 'Logs de {name}'],
  terminal: ['Terminal in {name}', 'Terminal en {name}'],
  close: ['Close', 'Cerrar'],
});

export function Dock() {
  const view = useViewState();
  const { cluster } = view;
  const dock = view.dock.value;
  if (!dock) return null;
  const task = dock.kind === 'terminal' ? cluster.task(dock.task) : undefined;
  const name = dock.kind === 'log' ? (cluster.service(dock.service)?.name ?? '') : task ? `${cluster.taskName(task)} ${onNode(cluster.nodeName(task.node))}` : '';
  const title = msg(dock.kind, { name });
  const close = () => { view.dock.value = null; };
  return (
    <section class="dock" aria-label={title}>
      <div class="title">
        <h2 class="cut">{title}</h2>
        <button type="button" class="quiet" onClick={close}><Icon of="close" />{msg('close')}</button>
      </div>
      {dock.kind === 'log' && <Log key={`${dock.service} ${dock.search ?? ''}`} name={name} sources={logSourcesOf(cluster, dock.service)} initialSearch={dock.search} />}
      {task && <Shell container={task.container ?? ''} node={isContainer(task) ? task.node : undefined} label={title} />}
    </section>
  );
}

// The wide panel below the nodes, which shows a service's logs or a terminal in a task.
import type { ApiClient } from '../api/client';
import { Icon } from '../components/icon';
import { TerminalView } from '../components/terminal';
import { Log } from '../service/log';
import { useViewState } from '../state/view_state';
import type { TaskRow } from '../state/rows';
import { defineMessages } from '../text/messages';
import { onNode } from './format';

const msg = defineMessages({
  log: ['Logs of {name}', 'Logs de {name}'],
  terminal: ['Terminal in {name}', 'Terminal en {name}'],
  close: ['Close', 'Cerrar'],
});

/** Runs bash if the image has it, and sh otherwise. */
const shell = ['sh', '-c', 'command -v bash > /dev/null && exec bash; exec sh'];

async function openShell(engine: ApiClient, task: TaskRow, rows: number, cols: number): Promise<WebSocket> {
  const request = { AttachStdin: true, AttachStdout: true, AttachStderr: true, Tty: true, ConsoleSize: [rows, cols], Env: ['TERM=xterm-256color'], Cmd: shell };
  const { Id } = await engine.post<{ Id: string }>(`/containers/${task.container}/exec`, request);
  return engine.socket(`/exec/${Id}/ws`);
}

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
      {dock.kind === 'log' && <Log key={`${dock.service} ${dock.search ?? ''}`} service={dock.service} initialSearch={dock.search} />}
      {dock.kind === 'terminal' && task && (
        <TerminalView key={dock.task} label={title} autoFocus connect={(rows, cols) => openShell(cluster.engine, task, rows, cols)} />
      )}
    </section>
  );
}

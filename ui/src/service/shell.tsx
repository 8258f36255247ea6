// A shell in a container.
import { TerminalView } from '../components/terminal';
import { useViewState } from '../state/view_state';

/** Runs bash if the image has it, and sh otherwise. */
const shell = ['sh', '-c', 'command -v bash > /dev/null && exec bash; exec sh'];

/** A task's container needs no `node`, because a manager finds it, also for a user who may not address nodes. */
export function Shell({ container, node, label }: { container: string; node?: string | undefined; label: string }) {
  const { cluster } = useViewState();
  const connect = async (rows: number, cols: number) => {
    const request = { AttachStdin: true, AttachStdout: true, AttachStderr: true, Tty: true, ConsoleSize: [rows, cols], Env: ['TERM=xterm-256color'], Cmd: shell };
    const { Id } = await cluster.engine.post<{ Id: string }>(cluster.pathOn(node, `/containers/${container}/exec`), request);
    return cluster.engine.socket(cluster.pathOn(node, `/exec/${Id}/ws`));
  };
  return <TerminalView key={container} label={label} autoFocus connect={connect} />;
}

// A mock shell with a few commands, for testing the UI's terminal.
import type { WebSocket } from 'ws';

export function shell(socket: WebSocket): void {
  const decoder = new TextDecoder();
  let typed = '';
  let size = '';
  const write = (text: string) => socket.send(Buffer.from(text.replaceAll('\n', '\r\n')));
  const run = (line: string) => {
    if (line === 'exit') return socket.close(1000);
    if (line === 'size') write(`${size}\n`);
    else if (line.startsWith('echo ')) write(`\u001b[32m${line.slice(5)}\u001b[0m\n`);
    else if (line) write(`sh: ${line}: not found\n`);
    write('/ # ');
    return undefined;
  };
  write('/ # ');
  socket.on('message', (data: Buffer, isBinary: boolean) => {
    if (!isBinary) {
      const { rows, cols } = JSON.parse(data.toString()) as { rows: number; cols: number };
      size = `${rows} ${cols}`;
      return;
    }
    for (const key of decoder.decode(data, { stream: true })) {
      if (key === '\r') {
        write('\n');
        run(typed.trim());
        typed = '';
      } else if (key === '\u007f') {
        if (typed) write('\b \b');
        typed = typed.slice(0, -1);
      } else {
        typed += key;
        write(key);
      }
    }
  });
}

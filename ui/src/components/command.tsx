// A command line with a copy button. It wraps only between words.
import { useState } from 'preact/hooks';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  copy: ['Copy', 'Copiar'],
  copied: ['Copied', 'Copiado'],
});

async function copy(text: string): Promise<void> {
  await navigator.clipboard.writeText(text);
}

export function Command({ line }: { line: string }) {
  const [copied, setCopied] = useState('');
  const onCopy = () => void copy(line).then(() => setCopied(line));
  return (
    <div class="command">
      <code>{line.split(' ').map((word, i) => [i ? ' ' : '', <span key={i}>{word}</span>])}</code>
      <button type="button" class="quiet" onClick={onCopy}>
        {msg(copied === line ? 'copied' : 'copy')}
      </button>
    </div>
  );
}

// A command line that does the same as the page. It breaks only between words, and can be copied.
import { useState } from 'preact/hooks';
import { speak } from '../text/messages';

const say = speak({
  copy: ['Copy', 'Copiar'],
  copied: ['Copied', 'Copiado'],
});

async function copy(text: string): Promise<void> {
  await navigator.clipboard.writeText(text);
}

export function Command({ line }: { line: string }) {
  const [copied, setCopied] = useState('');
  const take = () => void copy(line).then(() => setCopied(line));
  return (
    <div class="command">
      <code>{line.split(' ').map((word, i) => [i ? ' ' : '', <span key={i}>{word}</span>])}</code>
      <button type="button" class="quiet" onClick={take}>
        {say(copied === line ? 'copied' : 'copy')}
      </button>
    </div>
  );
}

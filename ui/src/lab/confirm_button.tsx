// A button for an irreversible operation. The first click shows the consequence, and the second confirms it.
import { useState } from 'preact/hooks';
import { msg } from './messages';

export function ConfirmButton({ label, prompt, onConfirm, name }: { label: string; prompt: string; onConfirm: () => void; name: string }) {
  const [isConfirming, setConfirming] = useState(false);
  if (!isConfirming) return <button type="button" class="quiet" data-key={name} onClick={() => setConfirming(true)}>{label}</button>;
  const confirm = () => {
    setConfirming(false);
    onConfirm();
  };
  return (
    <span class="sure" role="group" aria-label={label}>
      <span>{prompt}</span>
      <button type="button" class="button" data-key={`${name}-sure`} onClick={confirm}>{label}</button>
      <button type="button" class="quiet" onClick={() => setConfirming(false)}>{msg('cancel')}</button>
    </span>
  );
}

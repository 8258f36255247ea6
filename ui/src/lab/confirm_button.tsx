// A button for what cannot be taken back: it says what will happen, and repeats the act.
import { useState } from 'preact/hooks';
import { say } from './messages';

export function Sure({ label, question, onSure, name }: { label: string; question: string; onSure: () => void; name: string }) {
  const [asked, ask] = useState(false);
  if (!asked) return <button type="button" class="quiet" data-key={name} onClick={() => ask(true)}>{label}</button>;
  const go = () => {
    ask(false);
    onSure();
  };
  return (
    <span class="sure" role="group" aria-label={label}>
      <span>{question}</span>
      <button type="button" class="button" data-key={`${name}-sure`} onClick={go}>{label}</button>
      <button type="button" class="quiet" onClick={() => ask(false)}>{say('cancel')}</button>
    </span>
  );
}

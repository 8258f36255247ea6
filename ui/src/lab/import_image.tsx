// A small form for an image that the playground has not: its machines reach no registry.
import { useState } from 'preact/hooks';
import type { Lab, LabLine } from './lab';
import { say } from './messages';

export function Bring({ lab, image }: { lab: Lab; image: LabLine['image'] }) {
  const [name, setName] = useState('');
  const comes = image !== undefined && !image.here;
  const go = (event: Event) => {
    event.preventDefault();
    setName('');
    void lab.bring(name);
  };
  return (
    <form class="bring" onSubmit={go}>
      <input
        class="field" data-key="lab-image" aria-label={say('imageName')} title={say('imageName')} placeholder="nginx:latest" value={name}
        autocomplete="off" autocapitalize="off" spellcheck={false} onInput={(event) => setName(event.currentTarget.value.trim())}
      />
      <button type="submit" class="button" data-key="lab-bring" disabled={!name || comes}>{say('bring')}</button>
      <span class="muted small" role="status">{image && say(comes ? 'comes' : 'isHere', { image: image.name })}</span>
    </form>
  );
}

// The form that imports an image into the lab, whose machines cannot reach a registry.
import { useState } from 'preact/hooks';
import type { Lab, LabState } from './lab';
import { msg } from './messages';

export function ImportImage({ lab, image }: { lab: Lab; image: LabState['image'] }) {
  const [name, setName] = useState('');
  const isImporting = image !== undefined && !image.here;
  const submit = (event: Event) => {
    event.preventDefault();
    setName('');
    void lab.importImage(name);
  };
  return (
    <form class="import-image" onSubmit={submit}>
      <input
        class="field" data-key="lab-image" aria-label={msg('imageName')} title={msg('imageName')} placeholder="nginx:latest" value={name}
        autocomplete="off" autocapitalize="off" spellcheck={false} onInput={(event) => setName(event.currentTarget.value.trim())}
      />
      <button type="submit" class="button" data-key="lab-bring" disabled={!name || isImporting}>{msg('bring')}</button>
      <span class="muted small" role="status">{image && msg(isImporting ? 'comes' : 'isHere', { image: image.name })}</span>
    </form>
  );
}

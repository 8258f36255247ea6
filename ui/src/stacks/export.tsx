// Opens a running stack in the editor, and shows what its file cannot express.
import { useState } from 'preact/hooks';
import { ConfirmForm } from '../components/confirm_form';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';
import { Item } from './plan';
import { type Draft, type StackExport, drafts, emptyDraft, exportStack } from './stack_api';

const msg = defineMessages({
  open: ['Open the running stack', 'Abrir el stack en ejecución'],
  replaceTitle: ['Replace the text in the editor', 'Reemplazar el texto del editor'],
  discarded: ['The text and the values of its variables will be discarded. The swarm has no copy of them.', 'Se descartarán el texto y los valores de sus variables. El swarm no tiene ninguna copia.'],
  replace: ['Replace text', 'Reemplazar texto'],
  origin: ['This file was generated from the running services. To change the tag of an image, also remove its digest.', 'Este archivo se generó a partir de los servicios en ejecución. Para cambiar la etiqueta de una imagen, quita también su digest.'],
  incomplete: ['A stack file cannot express these settings, so deploying it will change them:', 'Un archivo de stack no puede expresar estos ajustes, así que cambiarán al desplegarlo:'],
  unchecked: ['The file could not be checked against the stack: {reason}', 'No se pudo comparar el archivo con el stack: {reason}'],
});

function hasUserInput({ text, values, exported }: Draft): boolean {
  return text.trim() !== '' && (text !== exported?.text || Object.values(values).some(Boolean));
}

export function OpenStack({ stack, change }: { stack: string; change: (draft: Draft) => void }) {
  const [state, setState] = useState<'' | 'loading' | 'confirming'>('');
  const [loadError, setLoadError] = useState('');
  // Earlier values must not remain, because they would fill in the environment variables that have no value.
  const replace = (exported: StackExport) => change({ ...emptyDraft, text: exported.text, exported });
  const open = async () => {
    setState('loading');
    setLoadError('');
    try {
      const exported = await exportStack(stack);
      // The draft is read only now, because the user may have typed during the request.
      const mustConfirm = hasUserInput(drafts.peek().get(stack) ?? emptyDraft);
      if (!mustConfirm) replace(exported);
      setState(mustConfirm ? 'confirming' : '');
    } catch (error) {
      setLoadError(error instanceof Error ? error.message : String(error));
      setState('');
    }
  };
  return (
    <>
      <button type="button" class="button" disabled={state !== ''} onClick={() => void open()}>{msg('open')}</button>
      {loadError && <p class="bad" role="alert">{loadError}</p>}
      {state === 'confirming' && (
        <ConfirmForm
          title={msg('replaceTitle')} effects={[msg('discarded')]} command={`panal stack export ${shellQuote(stack)}`} submitLabel={msg('replace')}
          execute={() => exportStack(stack).then(replace)} close={() => setState('')}
        />
      )}
    </>
  );
}

export function ExportNotes({ stack, exported: { plan = [], fault } }: { stack: string; exported: StackExport }) {
  return (
    <>
      <p class="muted">{msg('origin')}</p>
      {fault && <p class="fault bad" role="alert">{msg('unchecked', { reason: fault.message })}</p>}
      {plan.length > 0 && (
        <section role="alert">
          <p class="bad">{msg('incomplete')}</p>
          <ul>{plan.map((entry) => <Item key={`${entry.kind} ${entry.name}`} entry={entry} stack={stack} />)}</ul>
        </section>
      )}
    </>
  );
}

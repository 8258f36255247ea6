import { useState } from 'preact/hooks';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  show: ['Show the values', 'Mostrar los valores'],
  hide: ['Hide the values', 'Ocultar los valores'],
});

/** The values are often passwords, so they appear only on request. The role read does not receive them. */
export function Environment({ variables }: { variables: readonly string[] }) {
  const { rights } = useViewState().cluster;
  const [isShown, setShown] = useState(false);
  return (
    <>
      {variables.map((variable, i) => <div key={i}><code>{isShown ? variable : variable.replace(/=.*/s, '')}</code></div>)}
      {rights.has('deploy') && <button type="button" class="quiet inset" onClick={() => setShown(!isShown)}>{msg(isShown ? 'hide' : 'show')}</button>}
    </>
  );
}

// One table of what the cluster keeps: its rows, each with a button that takes it away, and the forms above it.
import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { type Asked, Question } from '../components/confirm_form';
import { useDesk } from '../state/view_state';
import { speak } from '../text/messages';

const say = speak({
  none: ['None.', 'Ninguno.'],
  noMatch: ['Nothing matches the filter.', 'Nada coincide con el filtro.'],
  remove: ['Remove', 'Borrar'],
  inUse: ['In use by {users}', 'En uso por {users}'],
});

export interface Row {
  key: string;
  /** What the filter looks at. */
  text: string;
  cells: ComponentChildren[];
  /** Who would miss it: until there is nobody it cannot be removed. */
  users?: readonly string[];
  removal?: Asked & { carryOut: () => Promise<unknown> };
}

/** Opened by a button beside the title. */
export interface Form {
  label: string;
  show: (label: string, close: () => void) => ComponentChildren;
}

interface Shown {
  title: string;
  heads: string[];
  rows: readonly Row[];
  note?: string;
  forms?: readonly Form[];
  /** Between the title and the rows. */
  children?: ComponentChildren;
}

function Line({ row, heads }: { row: Row; heads: readonly string[] }) {
  const isAsked = useSignal(false);
  const { users = [], removal } = row;
  const inUse = users.length ? say('inUse', { users: users.join(', ') }) : undefined;
  const close = () => { isAsked.value = false; };
  return (
    <>
      <tr>
        {row.cells.map((cell, i) => <td key={i} data-head={heads[i]}>{cell}</td>)}
        {removal && (
          <td class="act">
            <button type="button" class="quiet" aria-label={`${say('remove')} ${removal.title}`} disabled={users.length > 0} title={inUse} onClick={() => { isAsked.value = !isAsked.value; }}>{say('remove')}</button>
          </td>
        )}
      </tr>
      {isAsked.value && removal && <tr class="asked"><td colSpan={heads.length + 1}><Question {...removal} close={close} /></td></tr>}
    </>
  );
}

export function Table({ title, heads, rows, note, forms = [], children }: Shown) {
  const wanted = useDesk().filter.value.toLowerCase();
  const open = useSignal('');
  const shown = rows.filter((row) => row.text.toLowerCase().includes(wanted));
  const close = () => { open.value = ''; };
  return (
    <section>
      <div class="title">
        <h2>{title} <span class="muted">{rows.length}</span></h2>
        <div>
          {forms.map(({ label }) => (
            <button key={label} type="button" class="quiet" aria-expanded={open.value === label} onClick={() => { open.value = open.value === label ? '' : label; }}>{label}</button>
          ))}
        </div>
      </div>
      {forms.find(({ label }) => label === open.value)?.show(open.value, close)}
      {children}
      {!shown.length && <p class="muted">{say(rows.length ? 'noMatch' : 'none')}</p>}
      {shown.length > 0 && (
        <table>
          <thead><tr>{heads.map((head) => <th key={head} scope="col">{head}</th>)}{rows.some((row) => row.removal) && <th scope="col"><span class="hidden">{say('remove')}</span></th>}</tr></thead>
          <tbody>{shown.map((row) => <Line key={row.key} row={row} heads={heads} />)}</tbody>
        </table>
      )}
      {note && rows.length > 0 && <p class="muted small">{note}</p>}
    </section>
  );
}

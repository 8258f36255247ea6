// A table of resources, with forms above it and a remove button in each row.
import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import type { Right } from '../api/rights';
import { type Confirmation, ConfirmForm } from '../components/confirm_form';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  none: ['None.', 'Ninguno.'],
  noMatch: ['Nothing matches the filter.', 'Nada coincide con el filtro.'],
  remove: ['Remove', 'Borrar'],
  inUse: ['In use by {users}', 'En uso por {users}'],
});

export interface Row {
  key: string;
  /** The text that the filter searches. */
  text: string;
  cells: ComponentChildren[];
  /** The services and containers that use the resource. It cannot be removed while there are any. */
  users?: readonly string[];
  removal?: Confirmation & { execute: () => Promise<unknown> };
}

/** A form that a button next to the title opens. */
export interface Form {
  label: string;
  show: (label: string, close: () => void) => ComponentChildren;
}

interface TableProps {
  title: string;
  headings: string[];
  rows: readonly Row[];
  note?: string;
  forms?: readonly Form[];
  /** What the forms and the remove buttons require. */
  right?: Right;
  /** The table spans both columns of the tab. */
  isWide?: boolean;
  /** Shown between the title and the rows. */
  children?: ComponentChildren;
}

function Line({ row, headings, canRemove }: { row: Row; headings: readonly string[]; canRemove: boolean }) {
  const isConfirming = useSignal(false);
  const { users = [], removal } = row;
  const inUse = users.length ? msg('inUse', { users: users.join(', ') }) : undefined;
  const close = () => { isConfirming.value = false; };
  return (
    <>
      <tr>
        {row.cells.map((cell, i) => <td key={i} data-head={headings[i]}>{cell}</td>)}
        {removal && canRemove && (
          <td class="act">
            <button type="button" class="quiet" aria-label={`${msg('remove')} ${removal.title}`} disabled={users.length > 0} title={inUse} onClick={() => { isConfirming.value = !isConfirming.value; }}>{msg('remove')}</button>
          </td>
        )}
      </tr>
      {isConfirming.value && removal && <tr class="asked"><td colSpan={headings.length + 1}><ConfirmForm {...removal} close={close} /></td></tr>}
    </>
  );
}

export function Table({ title, headings, rows, note, forms = [], right = 'deploy', isWide = false, children }: TableProps) {
  const view = useViewState();
  const filter = view.filter.value.toLowerCase();
  const canChange = view.cluster.rights.has(right);
  const open = useSignal('');
  const shown = rows.filter((row) => row.text.toLowerCase().includes(filter));
  const close = () => { open.value = ''; };
  return (
    <section class={isWide ? 'full-width' : undefined}>
      <div class="title">
        <h2>{title} <span class="muted">{rows.length}</span></h2>
        <div>
          {canChange && forms.map(({ label }) => (
            <button key={label} type="button" class="quiet" aria-expanded={open.value === label} onClick={() => { open.value = open.value === label ? '' : label; }}>{label}</button>
          ))}
        </div>
      </div>
      {forms.find(({ label }) => label === open.value)?.show(open.value, close)}
      {children}
      {!shown.length && <p class="muted">{msg(rows.length ? 'noMatch' : 'none')}</p>}
      {shown.length > 0 && (
        <table>
          <thead><tr>{headings.map((heading) => <th key={heading} scope="col">{heading}</th>)}{canChange && rows.some((row) => row.removal) && <th scope="col"><span class="hidden">{msg('remove')}</span></th>}</tr></thead>
          <tbody>{shown.map((row) => <Line key={row.key} row={row} headings={headings} canRemove={canChange} />)}</tbody>
        </table>
      )}
      {note && rows.length > 0 && <p class="muted small">{note}</p>}
    </section>
  );
}

// A table that the page's filter narrows, with forms above it and actions in each row.
import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import type { Right } from '../api/rights';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { type Confirmation, ConfirmForm } from './confirm_form';

const msg = defineMessages({
  none: ['None.', 'Ninguno.'],
  noMatch: ['Nothing matches the filter.', 'Nada coincide con el filtro.'],
  actions: ['Actions', 'Acciones'],
  remove: ['Remove', 'Borrar'],
  inUse: ['In use by {users}', 'En uso por {users}'],
  all: ['Show all {n}', 'Mostrar los {n}'],
});

/** A form that a button opens. */
export interface Form {
  label: string;
  show: (label: string, close: () => void) => ComponentChildren;
}

export interface Row {
  key: string;
  /** The text that the filter searches. */
  text: string;
  cells: ComponentChildren[];
  /** A value for each column, which makes the table sortable. Numbers start with the largest. */
  order?: (string | number)[];
  /** The services and containers that use the resource. It cannot be removed while there are any. */
  users?: readonly string[];
  removal?: Confirmation & { execute: () => Promise<unknown> };
  forms?: readonly Form[];
}

interface TableProps {
  title: string;
  headings: string[];
  rows: readonly Row[];
  note?: string;
  /** Replaces the text for a table without rows. */
  empty?: ComponentChildren;
  forms?: readonly Form[];
  /** Shown next to the title. */
  tools?: ComponentChildren;
  /** What the forms and the remove buttons require, or null for nothing. */
  right?: Right | null;
  /** On phones, the cells flow without their headings. */
  isCompact?: boolean;
  /** Shown between the title and the rows. */
  children?: ComponentChildren;
}

const initialRows = 200;

function Line({ row, headings, hasActions }: { row: Row; headings: readonly string[]; hasActions: boolean }) {
  const open = useSignal('');
  const { users = [], removal, forms = [] } = row;
  const inUse = users.length ? msg('inUse', { users: users.join(', ') }) : undefined;
  const toggle = (name: string) => () => { open.value = open.value === name ? '' : name; };
  const close = () => { open.value = ''; };
  const form = open.value === 'removal' && removal ? <ConfirmForm {...removal} close={close} /> : forms.find(({ label }) => label === open.value)?.show(open.value, close);
  return (
    <>
      <tr>
        {row.cells.map((cell, i) => <td key={i} data-head={headings[i]}>{cell}</td>)}
        {hasActions && (
          <td class="act">
            {forms.map(({ label }) => <button key={label} type="button" class="quiet" aria-expanded={open.value === label} onClick={toggle(label)}>{label}</button>)}
            {removal && <button type="button" class="quiet" aria-label={`${msg('remove')} ${removal.title}`} disabled={users.length > 0} title={inUse} onClick={toggle('removal')}>{msg('remove')}</button>}
          </td>
        )}
      </tr>
      {form && <tr class="asked"><td colSpan={headings.length + 1}>{form}</td></tr>}
    </>
  );
}

const collator = new Intl.Collator('en', { numeric: true });

function compare(a: string | number = '', b: string | number = ''): number {
  return typeof a === 'number' && typeof b === 'number' ? b - a : collator.compare(String(a), String(b));
}

export function Table({ title, headings, rows, note, empty = msg('none'), forms = [], tools, right = 'deploy', isCompact = false, children }: TableProps) {
  const view = useViewState();
  const filter = view.filter.value.toLowerCase();
  const canChange = right === null || view.cluster.rights.has(right);
  const open = useSignal('');
  const showsAll = useSignal(false);
  const sorting = useSignal<{ column: number; direction: number } | null>(null);
  const sorted = sorting.value;
  const matching = rows.filter((row) => row.text.toLowerCase().includes(filter));
  if (sorted) matching.sort((a, b) => sorted.direction * compare(a.order?.[sorted.column], b.order?.[sorted.column]));
  const shown = showsAll.value ? matching : matching.slice(0, initialRows);
  const hasActions = canChange && rows.some((row) => row.removal ?? row.forms);
  const heading = (text: string, column: number) => {
    const sample = rows[0]?.order?.[column];
    if (sample === undefined) return <th key={text} scope="col">{text}</th>;
    const direction = sorted?.column === column ? sorted.direction : 0;
    const isAscending = (direction > 0) === (typeof sample === 'string');
    return (
      <th key={text} scope="col" aria-sort={direction ? (isAscending ? 'ascending' : 'descending') : undefined}>
        <button type="button" onClick={() => { sorting.value = { column, direction: -direction || 1 }; }}>{text}</button>
      </th>
    );
  };
  return (
    <section class={`table ${isCompact ? 'is-compact' : ''}`}>
      <div class="title">
        <h2>{title} <span class="muted">{rows.length || ''}</span></h2>
        <div>
          {tools}
          {canChange && forms.map(({ label }) => (
            <button key={label} type="button" class="button" aria-expanded={open.value === label} onClick={() => { open.value = open.value === label ? '' : label; }}>{label}</button>
          ))}
        </div>
      </div>
      {forms.find(({ label }) => label === open.value)?.show(open.value, () => { open.value = ''; })}
      {children}
      {!shown.length && <div class="empty muted">{rows.length ? msg('noMatch') : empty}</div>}
      {shown.length > 0 && (
        <table>
          <thead><tr>{headings.map(heading)}{hasActions && <th scope="col"><span class="hidden">{msg('actions')}</span></th>}</tr></thead>
          <tbody>{shown.map((row) => <Line key={row.key} row={row} headings={headings} hasActions={hasActions} />)}</tbody>
        </table>
      )}
      {matching.length > shown.length && <button type="button" class="quiet inset" onClick={() => { showsAll.value = true; }}>{msg('all', { n: matching.length })}</button>}
      {note && rows.length > 0 && <p class="muted small">{note}</p>}
    </section>
  );
}

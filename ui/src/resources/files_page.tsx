// A read-only browser for the files of a volume. A file is only ever downloaded, and never displayed.
import { useState } from 'preact/hooks';
import { messageOf } from '../api/client';
import { FilterField, LoadState, Page } from '../components/page';
import { type Row, Table } from '../components/table';
import { hrefOf } from '../state/addresses';
import { useResource } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { formatTime, secondsOf } from '../text/dates';
import { defineMessages } from '../text/messages';
import { formatSize } from '../text/sizes';

const msg = defineMessages({
  volumes: ['Volumes', 'Volúmenes'],
  onNode: ['Volume on {node}', 'Volumen en {node}'],
  name: ['Name', 'Nombre'],
  size: ['Size', 'Tamaño'],
  modified: ['Modified', 'Modificado'],
  owner: ['Owner and mode', 'Propietario y modo'],
  empty: ['This directory is empty.', 'Este directorio está vacío.'],
  truncated: ['This directory has more than {n} entries, so some are missing here.', 'Este directorio tiene más de {n} entradas, así que aquí faltan algunas.'],
  download: ['Download {name}', 'Descargar {name}'],
  downloading: ['Downloading {name}…', 'Descargando {name}…'],
  tooLarge: ['The web UI downloads files of up to {size}. Copy this one with panal cp.', 'La interfaz descarga archivos de hasta {size}. Copia este con panal cp.'],
});

interface Listing {
  Entries: { Name: string; Type: string; SizeBytes: number; ModifiedAt: string; Mode: number; UID: number; GID: number; LinkTarget: string }[];
  Truncated: boolean;
}

/** The token travels in a header, so the browser must hold the whole file before it can save it. */
const maxDownloadBytes = 1e9;
const revokeAfterMs = 60_000;

function save(name: string, content: Blob): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), revokeAfterMs);
}

export function FilesPage({ node, volume, directory }: { node: string; volume: string; directory: readonly string[] }) {
  const { cluster } = useViewState();
  const [state, setState] = useState<{ downloading?: string; error?: string }>({});
  const found = cluster.findNode(node);
  const pathOf = (route: string, names: readonly string[]) =>
    cluster.pathOn(found?.id ?? node, `/panal/volumes/${encodeURIComponent(volume)}/${route}?path=${encodeURIComponent(`/${names.join('/')}`)}`);
  const listing = useResource<Listing>(pathOf('files', directory), { ignoresEvents: true });
  const href = (names: readonly string[]) => hrefOf('storage', 'volumes', node, volume, ...names);
  const download = (name: string, bytes: number) => {
    if (bytes > maxDownloadBytes) return setState({ error: msg('tooLarge', { size: formatSize(maxDownloadBytes) }) });
    setState({ downloading: name });
    return void cluster.engine.download(pathOf('download', [...directory, name])).then((content) => save(name, content)).then(() => setState({}), (error: unknown) => setState({ error: messageOf(error) }));
  };
  const rows = (listing.value?.Entries ?? []).map(({ Name, Type, SizeBytes, ModifiedAt, Mode, UID, GID, LinkTarget }): Row => {
    const cell = {
      directory: <a class="name" href={href([...directory, Name])}>{Name}/</a>,
      file: <button type="button" class="link" aria-label={msg('download', { name: Name })} onClick={() => download(Name, SizeBytes)}>{Name}</button>,
    }[Type] ?? <span>{Name} {LinkTarget && <span class="muted">→ {LinkTarget}</span>}</span>;
    const owner = `${UID}:${GID} ${Mode.toString(8).padStart(4, '0')}`;
    return {
      key: Name,
      text: Name,
      order: [Name, Type === 'file' ? SizeBytes : -1, secondsOf(ModifiedAt), owner],
      cells: [cell, Type === 'file' && <span class="whole">{formatSize(SizeBytes)}</span>, formatTime(secondsOf(ModifiedAt)), <code class="muted">{owner}</code>],
    };
  });
  const parent = directory.length ? { label: directory.at(-2) ?? volume, href: href(directory.slice(0, -1)) } : { label: msg('volumes'), href: '#/storage' };
  return (
    <Page title={volume} parent={parent} summary={msg('onNode', { node: found?.name ?? node })} actions={<FilterField />}>
      <Table title={`/${directory.join('/')}`} headings={[msg('name'), msg('size'), msg('modified'), msg('owner')]} rows={rows} empty={listing.value ? msg('empty') : ''} isCompact>
        <LoadState of={listing} />
        {listing.value?.Truncated && <p class="muted">{msg('truncated', { n: rows.length })}</p>}
        {state.downloading && <p role="status">{msg('downloading', { name: state.downloading })}</p>}
        {state.error && <p class="bad" role="alert">{state.error}</p>}
      </Table>
    </Page>
  );
}

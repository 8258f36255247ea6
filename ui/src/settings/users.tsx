// The users with their roles and grants, their invitations and their logins.
import { useState } from 'preact/hooks';
import { type Login, Logins } from '../account/logins';
import type { Role } from '../api/rights';
import { isServedByDaemon } from '../api/session';
import { Command } from '../components/command';
import { ConfirmForm } from '../components/confirm_form';
import { Entry, Select } from '../components/fields';
import { LoadState } from '../components/page';
import { type Row, Table } from '../components/table';
import { refreshAfter, useResource } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { formatTime, secondsOf } from '../text/dates';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';

const msg = defineMessages({
  title: ['Users', 'Usuarios'],
  none: ['No users yet.', 'Todavía no hay usuarios.'],
  name: ['Name', 'Nombre'],
  role: ['Role', 'Rol'],
  access: ['Signs in with', 'Entra con'],
  Stacks: ['Projects', 'Proyectos'],
  Hosts: ['Hosts', 'Hosts'],
  Ports: ['Ports', 'Puertos'],
  Networks: ['Networks', 'Redes'],
  Images: ['Images', 'Imágenes'],
  Binds: ['Host paths', 'Rutas del equipo'],
  all: ['all', 'todos'],
  list: ['Separate several values with commas.', 'Separa varios valores con comas.'],
  read: ['Sees everything but logs and secret values, and changes nothing. With projects, it sees only those, and also their logs.', 'Ve todo salvo los logs y los valores secretos, y no cambia nada. Con proyectos, solo ve esos, y también sus logs.'],
  deploy: ['Deploys its projects as stacks in the swarm, with logs and terminals. It can use only the hosts, ports, networks and paths that you grant.', 'Despliega sus proyectos como stacks en el swarm, con logs y terminales. Solo puede usar los hosts, puertos, redes y rutas que le concedas.'],
  admin: ['Can do everything, and is root on every node.', 'Puede hacerlo todo, y es root en todos los nodos.'],
  password: ['password', 'contraseña'],
  totp: ['code', 'código'],
  certificate: ['certificate', 'certificado'],
  invited: ['invitation', 'invitación'],
  create: ['New user', 'Usuario nuevo'],
  doCreate: ['Create {name}', 'Crear {name}'],
  edit: ['Edit', 'Editar'],
  save: ['Save {name}', 'Guardar {name}'],
  invite: ['Invite', 'Invitar'],
  inviteEffect: ['This creates a link with which {name} sets a new password. It replaces any earlier link, and using it turns off two-factor authentication.', 'Esto crea un enlace con el que {name} elige una contraseña nueva. Reemplaza cualquier enlace anterior, y al usarlo se desactiva la autenticación en dos pasos.'],
  doInvite: ['Create the link', 'Crear el enlace'],
  link: ['Send this link to {name}. It works once, until {time}.', 'Envía este enlace a {name}. Sirve una vez, hasta el {time}.'],
  removeEffect: ["The user's logins, terminals and certificate end at once. What the user has deployed keeps running.", 'Las sesiones, las terminales y el certificado del usuario terminan de inmediato. Lo que haya desplegado sigue en ejecución.'],
  self: ['This is your own account.', 'Esta es tu propia cuenta.'],
  doRemove: ['Remove {name}', 'Borrar {name}'],
  off: ['Users can sign in with a password once the daemon serves the web UI:', 'Los usuarios podrán entrar con contraseña cuando el daemon sirva la interfaz:'],
});

const flags = { Stacks: 'stack', Hosts: 'host', Ports: 'port', Networks: 'network', Images: 'image', Binds: 'bind' } as const;
type Grant = keyof typeof flags;
const grantsOf: Record<Role, Grant[]> = { read: ['Stacks'], deploy: Object.keys(flags) as Grant[], admin: [] };
const hints = { Stacks: 'shop', Hosts: '*.example.org', Ports: '8000-8099', Networks: 'proxy', Images: 'registry.example.org/shop/*', Binds: '/srv/shop' };

type User = { Name: string; Role: Role; Password?: boolean; TOTP?: boolean; InvitedUntil?: string; ExpiresAt?: string } & { [grant in Grant]?: string[] };

interface Invitation {
  User: string;
  Invitation: string;
  URL: string;
  ExpiresAt: string;
}

const pathOf = (name: string): string => `/panal/users/${encodeURIComponent(name)}`;

function commandOf(wanted: User, before: User | undefined): string {
  const changes = (Object.keys(flags) as Grant[]).flatMap((grant) => {
    const [old, next] = [before?.[grant] ?? [], wanted[grant] ?? []];
    const flagsOf = (values: string[], others: string[], suffix: string) => values.filter((value) => !others.includes(value)).map((value) => `--${flags[grant]}${suffix} ${shellQuote(value)}`);
    return [...flagsOf(next, old, before ? '-add' : ''), ...flagsOf(old, next, '-rm')];
  });
  return [`panal user ${before ? 'update' : 'create'}`, wanted.Name ? shellQuote(wanted.Name) : '\u2026', `--role ${wanted.Role}`, ...changes].join(' ');
}

/** Without `user`, it creates one. */
function UserForm({ title, user, onCreated, close }: { title: string; user?: User; onCreated?: ((name: string) => Promise<void>) | undefined; close: () => void }) {
  const { engine } = useViewState().cluster;
  const [name, setName] = useState(user?.Name ?? '');
  const [role, setRole] = useState<Role>(user?.Role ?? 'read');
  const [texts, setTexts] = useState<Partial<Record<Grant, string>>>({});
  const textOf = (grant: Grant) => texts[grant] ?? user?.[grant]?.join(', ') ?? '';
  const valuesOf = (grant: Grant) => (texts[grant] === undefined ? user?.[grant] ?? [] : textOf(grant).split(',').map((value) => value.trim()).filter(Boolean));
  const wanted: User = { Name: name, Role: role, ...Object.fromEntries(grantsOf[role].map((grant) => [grant, valuesOf(grant)])) };
  const execute = async () => {
    await engine.post(user ? `${pathOf(name)}/update` : '/panal/users/create', wanted);
    await onCreated?.(name);
  };
  return (
    <ConfirmForm
      title={title} effects={[msg(role)]} command={commandOf(wanted, user) + (onCreated && name ? ` && panal user invite ${shellQuote(name)}` : '')}
      submitLabel={msg(user ? 'save' : 'doCreate', { name: name || '\u2026' })} isReady={name !== ''} execute={() => refreshAfter(execute())} close={close}
    >
      {!user && <Entry label={msg('name')} value={name} change={setName} />}
      <Select<Role> label={msg('role')} value={role} options={[['read', 'read'], ['deploy', 'deploy'], ['admin', 'admin']]} change={setRole} />
      {grantsOf[role].map((grant) => (
        <Entry key={grant} label={msg(grant)} value={textOf(grant)} hint={role === 'read' ? msg('all') : hints[grant]} keepsSpaces change={(text) => setTexts({ ...texts, [grant]: text })} />
      ))}
      {role !== 'admin' && <p class="muted small">{msg('list')}</p>}
    </ConfirmForm>
  );
}

export function Users() {
  const { engine, rights } = useViewState().cluster;
  const users = useResource<User[]>('/panal/users', { ignoresEvents: true });
  const web = useResource<{ Enabled: boolean; Warning?: string }>('/panal/web', { ignoresEvents: true }).value;
  const logins = useResource<Login[]>(Boolean(web?.Enabled) && '/panal/logins', { pollMs: 15_000, ignoresEvents: true }).value;
  const [invitation, setInvitation] = useState<Invitation>();
  const invite = async (name: string) => setInvitation(await engine.post<Invitation>(`${pathOf(name)}/invite`, {}));
  const rows = (users.value ?? []).map((user): Row => {
    const { Name: name, Role, Stacks = [] } = user;
    const access = [user.Password && msg('password'), user.TOTP && msg('totp'), user.ExpiresAt && msg('certificate'), user.InvitedUntil && msg('invited')];
    const inviteForm = (title: string, close: () => void) => (
      <ConfirmForm title={title} effects={[msg('inviteEffect', { name })]} command={`panal user invite ${shellQuote(name)}`} submitLabel={msg('doInvite')} execute={() => refreshAfter(invite(name))} close={close} />
    );
    return {
      key: name,
      text: [name, Role, ...Stacks].join(' '),
      cells: [<b>{name}</b>, Role, Stacks.join(', ') || msg('all'), access.filter(Boolean).join(', ')],
      forms: [{ label: msg('edit'), show: (title, close) => <UserForm title={title} user={user} close={close} /> }, ...(web?.Enabled ? [{ label: msg('invite'), show: inviteForm }] : [])],
      removal: {
        title: name, effects: [msg('removeEffect')], warnings: name === rights.user.value?.Name ? [msg('self')] : [], command: `panal user rm ${shellQuote(name)}`,
        submitLabel: msg('doRemove', { name }), execute: () => refreshAfter(engine.del(pathOf(name))),
      },
    };
  });
  const create = { label: msg('create'), show: (title: string, close: () => void) => <UserForm title={title} onCreated={web?.Enabled ? invite : undefined} close={close} /> };
  return (
    <>
      <Table title={msg('title')} headings={[msg('name'), msg('role'), msg('Stacks'), msg('access')]} rows={rows} forms={[create]} right="admin" empty={users.value ? msg('none') : ''}>
        <LoadState of={users} />
        {web?.Warning && <p class="bad">{web.Warning}</p>}
        {invitation && (
          <div class="steps invitation" role="status">
            <p>{msg('link', { name: invitation.User, time: formatTime(secondsOf(invitation.ExpiresAt)) })}</p>
            <Command line={isServedByDaemon ? `${location.origin}/#/invite/${invitation.Invitation}` : invitation.URL} />
          </div>
        )}
      </Table>
      {web && !web.Enabled && <section class="narrow"><p class="muted">{msg('off')}</p><Command line="panal ui enable" /></section>}
      {logins && <Logins logins={logins} end={(id) => engine.del(`/panal/logins/${id}`)} />}
    </>
  );
}

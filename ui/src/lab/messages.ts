// The text of the lab and its tour. {node} is the machine that a step concerns.
import { defineMessages } from '../text/messages';

export const msg = defineMessages({
  title: ['Lab', 'Laboratorio'],
  connecting: ['Connecting to the lab', 'Conectando con el laboratorio'],
  needsRoot: ['The lab requires root', 'El laboratorio requiere permisos de root'],
  needsRootWhy: [
    'The lab creates isolated nodes on this computer. Restart the web UI with:',
    'El laboratorio crea nodos aislados en esta computadora. Reinicia la interfaz con:',
  ],

  pitch: ['A cluster for experiments', 'Un clúster para experimentar'],
  pitchWhy: [
    'The lab runs several small nodes on this computer, with no access to outside networks. A guided tour shows you how to use a swarm.',
    'El laboratorio ejecuta varios nodos pequeños en esta computadora, sin acceso a redes externas. Un recorrido guiado te enseña a usar un swarm.',
  ],
  template: ['Nodes', 'Nodos'],
  network: ['Network', 'Red'],
  managersAndWorkers: ['{managers}, {workers}', '{managers}, {workers}'],
  managers: ['{n} manager|{n} managers', '{n} manager|{n} managers'],
  workers: ['{n} worker|{n} workers', '{n} worker|{n} workers'],
  begin: ['Start', 'Iniciar'],
  starting: ['Starting the lab', 'Iniciando el laboratorio'],
  nodesRun: ['{a} of {b} nodes running', '{a} de {b} nodos en ejecución'],
  swarm: ['Forming the swarm', 'Formando el swarm'],
  images: ['Loading the images for the tour', 'Cargando las imágenes del recorrido'],
  stopping: ['Removing the lab', 'Borrando el laboratorio'],
  end: ['Remove the lab', 'Borrar el laboratorio'],
  endSure: ['All lab nodes and everything running on them will be removed.', 'Se borrarán todos los nodos del laboratorio y todo lo que se ejecuta en ellos.'],
  cancel: ['Cancel', 'Cancelar'],

  machines: ['Nodes', 'Nodos'],
  services: ['Services', 'Servicios'],
  add: ['Add a node', 'Agregar un nodo'],
  remove: ['Remove {node}', 'Quitar {node}'],
  removeSure: [
    '{node} will leave the cluster. Its {n} task will move to another node.|{node} will leave the cluster. Its {n} tasks will move to other nodes.',
    '{node} dejará el clúster. Su tarea se moverá a otro nodo.|{node} dejará el clúster. Sus {n} tareas se moverán a otros nodos.',
  ],
  removeEmpty: ['{node} will leave the cluster. It has no running tasks.', '{node} dejará el clúster. No tiene tareas en ejecución.'],
  unplug: ['Power off', 'Apagar'],
  plug: ['Power on', 'Encender'],
  cut: ['Disconnect', 'Desconectar'],
  heal: ['Reconnect', 'Reconectar'],
  leader: ['leader', 'líder'],
  manager: ['manager', 'manager'],
  worker: ['worker', 'worker'],
  noPower: ['powered off', 'apagado'],
  noNetwork: ['disconnected', 'desconectado'],
  down: ['down: {why}', 'caído: {why}'],
  silent: ['not responding', 'no responde'],
  notJoined: ['not in the cluster', 'fuera del clúster'],
  busy: ['please wait', 'espera un momento'],
  tasks: ['{n} task|{n} tasks', '{n} tarea|{n} tareas'],
  bring: ['Import an image', 'Importar una imagen'],
  imageName: ['Image on this computer or in a registry', 'Imagen de esta computadora o de un registro'],
  comes: ['Importing {image}', 'Importando {image}'],
  isHere: ['Imported {image} into the lab', 'Se importó {image} al laboratorio'],
  port: ['Port {port}, opens in a new tab', 'Puerto {port}, se abre en otra pestaña'],
  terminal: ['Terminal on {node}', 'Terminal en {node}'],
  terminalOff: ['{node} is powered off. Power it on to use its terminal.', '{node} está apagado. Enciéndelo para usar su terminal.'],
  sendFiles: ['Upload files', 'Subir archivos'],
  dropFiles: ["Drop files to upload them to this terminal's current directory", 'Suelta archivos para subirlos al directorio actual de esta terminal'],
  fileIsHere: ['Uploaded {file} ({size}) to {directory} on {node}.', 'Se subió {file} ({size}) a {directory} en {node}.'],
  fileTooLarge: ['{file} exceeds the upload limit of 100 MB.', '{file} supera el límite de 100 MB.'],
  fileIsTaken: ['{file} already exists.', '{file} ya existe.'],
  replaceFile: ['Replace', 'Reemplazar'],
  keepFile: ['Keep existing', 'Conservar el actual'],
  lastClick: ['Command for your last action', 'Comando de tu última acción'],

  sites: ['Sites', 'Sitios'],
  siteOf: ['Site of {node}', 'Sitio de {node}'],
  siteName: ['Site name', 'Nombre del sitio'],
  addSite: ['Add a site', 'Agregar un sitio'],
  removeSite: ['Remove the site', 'Quitar el sitio'],
  addHere: ['Add a node here', 'Agregar un nodo aquí'],
  randomPorts: ['Random ports', 'Puertos aleatorios'],
  noFragments: ['No fragments', 'Sin fragmentos'],
  noUdp: ['No UDP', 'Sin UDP'],
  noNat: ['no NAT', 'sin NAT'],
  behindNat: ['NAT at {address}', 'NAT en {address}'],
  behindRandomNat: ['NAT with random ports at {address}', 'NAT con puertos aleatorios en {address}'],
  dropsFragments: ['drops fragments', 'descarta fragmentos'],
  dropsUdp: ['drops UDP', 'descarta UDP'],

  tour: ['Tour', 'Recorrido'],
  step: ['Step {a} of {b}', 'Paso {a} de {b}'],
  runOn: ['Run on {node}', 'Ejecutar en {node}'],
  next: ['Next', 'Siguiente'],
  finish: ['Finish', 'Terminar'],
  previous: ['Previous', 'Anterior'],
  again: ['Restart the tour', 'Reiniciar el recorrido'],
  over: ['Tour complete', 'Recorrido completado'],
  overText: [
    'You joined a node, then deployed, scaled, updated and rolled back a service, drained a node and recovered from a node failure. The same commands work on real machines. Keep experimenting: you can remove the lab and start a new one at any time.',
    'Uniste un nodo; desplegaste, escalaste, actualizaste y revertiste un servicio; drenaste un nodo y te recuperaste de la caída de otro. Los mismos comandos funcionan en máquinas reales. Sigue experimentando: puedes borrar el laboratorio y crear otro cuando quieras.',
  ],
  hears: ['Response from {address}:', 'Respuesta de {address}:'],
  hearsNothing: ['{address} is not responding.', '{address} no responde.'],
});

/** The names of the network layouts. */
export const layoutOf = defineMessages({
  plain: ['Local network', 'Red local'],
  wireguard: ['WireGuard', 'WireGuard'],
  nat: ['WireGuard and NAT', 'WireGuard y NAT'],
});

/** The titles of the steps. */
export const titleOf = defineMessages({
  join: ['Join a node', 'Unir un nodo'],
  deploy: ['Deploy a service', 'Desplegar un servicio'],
  scale: ['Scale', 'Escalar'],
  update: ['Update', 'Actualizar'],
  rollback: ['Roll back', 'Revertir'],
  drain: ['Drain a node', 'Drenar un nodo'],
  lose: ['Survive a node failure', 'Superar la caída de un nodo'],
});

export const introOf = defineMessages({
  join: [
    'A swarm is a cluster of machines, called nodes. Managers decide where containers run, and workers run them. The nodes shown here already form a swarm. In this step you add another one.',
    'Un swarm es un clúster de máquinas, llamadas nodos. Los managers deciden dónde se ejecutan los contenedores, y los workers los ejecutan. Los nodos que ves ya forman un swarm. En este paso agregas otro.',
  ],
  deploy: [
    'A service describes what you want to run: here, three replicas of an application on port 3000. Each replica is a task, and the managers choose a node for it.',
    'Un servicio describe lo que quieres ejecutar: aquí, tres réplicas de una aplicación en el puerto 3000. Cada réplica es una tarea, y los managers eligen su nodo.',
  ],
  scale: [
    'To handle more traffic, increase the number of replicas. The swarm starts the additional tasks and spreads them across the nodes.',
    'Para atender más tráfico, aumenta el número de réplicas. El swarm inicia las tareas adicionales y las reparte entre los nodos.',
  ],
  update: [
    'A rolling update replaces one task at a time while the others keep serving requests, so the application stays available.',
    'Una actualización gradual reemplaza las tareas de una en una mientras las demás siguen atendiendo solicitudes, así que la aplicación sigue disponible.',
  ],
  rollback: [
    'Version 3 has a bug and fails to start. Deploy it anyway to see how the swarm handles a failed update.',
    'La versión 3 tiene un error y no se inicia. Despliégala de todos modos para ver cómo maneja el swarm una actualización fallida.',
  ],
  drain: [
    'Before you do maintenance on {node}, drain it. The swarm moves its tasks to other nodes.',
    'Antes de hacer mantenimiento en {node}, drénalo. El swarm mueve sus tareas a otros nodos.',
  ],
  lose: [
    'Nodes can fail without warning. Power off {node} and watch its tasks: the swarm automatically replaces them on other nodes.',
    'Los nodos pueden fallar sin aviso. Apaga {node} y observa sus tareas: el swarm las reemplaza automáticamente en otros nodos.',
  ],
});

/** The instruction above each command or button, keyed by STEP_ACTION. */
export const instructionOf = defineMessages({
  join_machine: ['First, create a node that is not in the swarm yet:', 'Primero, crea un nodo que todavía no esté en el swarm:'],
  join_join: ['Then join it to the swarm. The token authorizes it to join:', 'Después únelo al swarm. El token lo autoriza a unirse:'],
  join_nodes: ['List the nodes on a manager:', 'Lista los nodos desde un manager:'],
  deploy_create: ['Type this command on a manager, or click the button to run it:', 'Escribe este comando en un manager, o pulsa el botón para ejecutarlo:'],
  deploy_ask: ['Every node accepts requests on that port, even if it runs no task:', 'Todos los nodos aceptan solicitudes en ese puerto, aunque no ejecuten ninguna tarea:'],
  scale_scale: ['Scale from three replicas to six:', 'Escala de tres réplicas a seis:'],
  scale_tasks: ['See where the tasks are running:', 'Mira dónde se ejecutan las tareas:'],
  update_update: ['Update from version 1 to version 2:', 'Actualiza de la versión 1 a la 2:'],
  rollback_broken: ['The first new task fails, so the update pauses. The other five keep running:', 'La primera tarea nueva falla y la actualización se pausa. Las otras cinco siguen en ejecución:'],
  rollback_rollback: ['Roll back to the working version:', 'Revierte a la versión que funcionaba:'],
  drain_drain: ['Drain the node:', 'Drena el nodo:'],
  drain_active: ['After maintenance, activate the node. Tasks that moved do not move back:', 'Tras el mantenimiento, activa el nodo. Las tareas que se movieron no regresan:'],
  lose_plug: ['Simulate a power failure:', 'Simula un corte de energía:'],
  lose_ask: ['Meanwhile, send a request to the application:', 'Mientras tanto, envía una solicitud a la aplicación:'],
});

export const checkOf = defineMessages({
  join_machine: ['A new node is running', 'Hay un nodo nuevo en ejecución'],
  join_joined: ['The node has joined the swarm', 'El nodo se unió al swarm'],
  deploy_exists: ['The service app exists', 'Existe el servicio app'],
  deploy_runs: ['Its 3 tasks are running', 'Sus 3 tareas están en ejecución'],
  deploy_answers: ['It responds on port 3000', 'Responde en el puerto 3000'],
  scale_many: ['6 tasks are running', 'Hay 6 tareas en ejecución'],
  update_next: ['All 6 tasks run version 2', 'Las 6 tareas ejecutan la versión 2'],
  update_meanwhile: ['The application stayed available', 'La aplicación siguió disponible'],
  rollback_paused: ['The update paused after the failure', 'La actualización se pausó tras el fallo'],
  rollback_back: ['All 6 tasks run version 2 again', 'Las 6 tareas ejecutan otra vez la versión 2'],
  drain_empty: ['{node} has no tasks, and 6 run elsewhere', '{node} no tiene tareas, y 6 se ejecutan en otros nodos'],
  drain_active: ['{node} is active again', '{node} está activo de nuevo'],
  lose_silent: ['{node} is down', '{node} está caído'],
  lose_moved: ['6 tasks are running on the other nodes', 'Hay 6 tareas en ejecución en los demás nodos'],
  lose_always: ['The application still responds', 'La aplicación sigue respondiendo'],
});

// The titles of the form's sections, and its validation messages.
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import type { SectionName } from './draft';
import type { FieldError, Flag, ErrorCode } from './section';

const nameMessages = defineMessages<SectionName>({
  command: ['Command', 'Comando'],
  ports: ['Ports', 'Puertos'],
  environment: ['Environment', 'Entorno'],
  mounts: ['Mounts', 'Montajes'],
  networks: ['Networks', 'Redes'],
  secrets: ['Secrets', 'Secretos'],
  configs: ['Configs', 'Configuraciones'],
  resources: ['Resources', 'Recursos'],
  placement: ['Placement', 'Ubicación'],
  updates: ['Updates', 'Actualizaciones'],
  restart: ['Restart policy', 'Reinicio'],
  labels: ['Labels', 'Etiquetas'],
});

const errorMessages = defineMessages<ErrorCode>({
  port: ['Enter a port from 1 to 65535.', 'Escribe un puerto del 1 al 65535.'],
  portTwice: ['This port is already listed.', 'Este puerto ya está en la lista.'],
  path: ['Enter an absolute path in the container, such as /data.', 'Escribe una ruta absoluta del contenedor, como /data.'],
  pathTwice: ['Another mount already uses this path.', 'Otro montaje ya usa esta ruta.'],
  bindSource: ['Enter an absolute path on the node, such as /srv/data.', 'Escribe una ruta absoluta del nodo, como /srv/data.'],
  volumeName: ['Use at least two characters: letters, digits, dots or dashes.', 'Usa al menos dos caracteres: letras, dígitos, puntos o guiones.'],
  choose: ['Choose one.', 'Elige uno.'],
  fileTwice: ['This file name is already in use.', 'Este nombre de archivo ya está en uso.'],
  cpus: ['Enter a number of CPUs, such as 0.5 (minimum 0.001).', 'Escribe un número de CPU, como 0,5 (mínimo 0,001).'],
  memory: ['Enter a size such as 512M or 1.5G (minimum 4M).', 'Escribe un tamaño, como 512M o 1,5G (mínimo 4M).'],
  constraint: ['"{what}" is not a valid constraint. Examples: node.labels.disk==ssd, node.role!=manager.', '"{what}" no es una restricción válida. Ejemplos: node.labels.disk==ssd, node.role!=manager.'],
  duration: ['Enter a duration such as 10s or 2m.', 'Escribe una duración, como 10s o 2m.'],
  count: ['Enter a whole number.', 'Escribe un número entero.'],
  pair: ['"{what}" is not in the form KEY=value.', '"{what}" no tiene la forma CLAVE=valor.'],
  quote: ['A closing quotation mark is missing.', 'Falta cerrar una comilla.'],
  pairTwice: ['{what} is listed twice.', '{what} aparece dos veces.'],
});

export const sectionTitle = (name: SectionName): string => nameMessages(name);
export const describeError = ({ code, value }: FieldError): string => errorMessages(code, { what: value });
export const formatFlag = ([name, value]: Flag): string => `--${name} ${shellQuote(value)}`;

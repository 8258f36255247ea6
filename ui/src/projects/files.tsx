// The files of a project in an editor. It accepts typed, pasted, dropped or chosen files, and marks the line of an error.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { messageOf } from '../api/client';
import { defineMessages, language } from '../text/messages';
import { isYaml } from './draft';
import type { Editor } from './editor';
import type { SourceFile } from './project_api';
import { type Upload, droppedUploads, readUploads, uploadsOf } from './uploads';

const msg = defineMessages({
  files: ['Files', 'Archivos'],
  content: ['Content of {name}', 'Contenido de {name}'],
  choose: ['Upload files', 'Subir archivos'],
  add: ['New file', 'Archivo nuevo'],
  name: ['Name of the file', 'Nombre del archivo'],
  binary: ['{name} is not UTF-8 text, so it is sent as it is.', '{name} no es texto UTF-8, así que se envía tal cual.'],
});

export interface Position {
  file: string;
  line: number;
  column: number;
}

interface TextProps {
  file: SourceFile;
  isReadOnly: boolean;
  faultLine: number;
  /** The cursor moves there whenever this is another object. */
  jump: Position | undefined;
  change: (text: string) => void;
}

function Text({ file: { Name, Text: text = '' }, isReadOnly, faultLine, jump, change }: TextProps) {
  const container = useRef<HTMLDivElement>(null);
  const [editor, setEditor] = useState<Editor>();
  const onChange = useRef(change);
  onChange.current = change;
  useEffect(() => {
    let opened: Editor | undefined;
    let isCurrent = true;
    void import('./editor').then(({ openEditor }) => {
      if (!isCurrent || !container.current) return;
      opened = openEditor(container.current, { text, label: msg('content', { name: Name }), isYaml: isYaml(Name), isReadOnly, onChange: (next) => onChange.current(next) });
      setEditor(opened);
    });
    return () => {
      isCurrent = false;
      opened?.close();
    };
  }, [isReadOnly, language.value]);
  useLayoutEffect(() => editor?.setText(text), [editor, text]);
  useEffect(() => editor?.markLine(faultLine), [editor, faultLine]);
  useEffect(() => jump && editor?.jumpTo(jump.line, jump.column), [editor, jump]);
  return <div class="text" ref={container} />;
}

interface FilesProps {
  files: readonly SourceFile[];
  edited: readonly SourceFile[];
  isReadOnly: boolean;
  fault: Position | undefined;
  jump: Position | undefined;
  change: (file: SourceFile) => void;
  upload: (files: SourceFile[]) => void;
}

export function Files({ files, edited, isReadOnly, fault, jump, change, upload }: FilesProps) {
  const [chosen, choose] = useState('');
  const [isNaming, setNaming] = useState(false);
  const [isOver, setOver] = useState(false);
  const [loadError, setLoadError] = useState('');
  const nameField = useRef<HTMLInputElement>(null);
  useEffect(() => jump && choose(jump.file), [jump]);
  useEffect(() => nameField.current?.focus(), [isNaming]);
  const file = files.find(({ Name }) => Name === chosen) ?? files[0];

  const load = (uploads: Upload[] | Promise<Upload[]>) => {
    setLoadError('');
    Promise.resolve(uploads).then(readUploads).then(upload, (error: unknown) => setLoadError(messageOf(error)));
  };
  const drop = (event: DragEvent) => {
    event.preventDefault();
    setOver(false);
    if (event.dataTransfer && !isReadOnly) load(droppedUploads(event.dataTransfer));
  };
  const add = (event: Event) => {
    event.preventDefault();
    const Name = nameField.current?.value.trim();
    setNaming(false);
    if (!Name) return;
    if (!files.some((other) => other.Name === Name)) change({ Name, Text: '' });
    choose(Name);
  };
  return (
    <div class={`editor ${isOver ? 'is-over' : ''}`} onDrop={drop} onDragOver={(event) => { event.preventDefault(); setOver(!isReadOnly); }} onDragLeave={() => setOver(false)}>
      <div class="editor-tools">
        <div class="file-names" role="group" aria-label={msg('files')}>
          {files.map(({ Name }) => (
            <button key={Name} type="button" class={edited.some((other) => other.Name === Name) ? 'is-edited' : ''} aria-pressed={Name === file?.Name} onClick={() => choose(Name)}>{Name}</button>
          ))}
        </div>
        {isNaming && <form onSubmit={add}><input class="field" ref={nameField} aria-label={msg('name')} placeholder=".env" autocapitalize="off" spellcheck={false} /></form>}
        {!isReadOnly && <button type="button" class="quiet" onClick={(event) => (isNaming ? add(event) : setNaming(true))}>{msg('add')}</button>}
        {!isReadOnly && (
          <label class="quiet">
            {msg('choose')}
            <input type="file" multiple onChange={({ currentTarget }) => { load(uploadsOf(currentTarget.files)); currentTarget.value = ''; }} />
          </label>
        )}
      </div>
      {loadError && <p class="bad" role="alert">{loadError}</p>}
      {file?.Base64 !== undefined && <p class="muted">{msg('binary', { name: file.Name })}</p>}
      {file && file.Base64 === undefined && (
        <Text
          key={file.Name} file={file} isReadOnly={isReadOnly || Boolean(file.ReadOnly)} faultLine={fault?.file === file.Name ? fault.line : 0}
          jump={jump?.file === file.Name ? jump : undefined} change={(text) => change({ Name: file.Name, Text: text })}
        />
      )}
    </div>
  );
}

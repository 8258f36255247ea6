#include "agent/task_secrets.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "base/fd.h"
#include "base/log.h"
#include "base/text.h"

namespace panal {

namespace {

// The secrets or the configs of one task.
struct FileSet {
  std::string kind;        // "secret" or "config".
  std::string target_dir;  // In the container, for relative file names.
  const std::vector<NamedReference>& references;
  const std::vector<SecretObject>& objects;

  const SecretObject* find(const NamedReference& reference) const {
    const auto it =
        std::ranges::find_if(objects, [&](const SecretObject& o) { return o.meta.id == reference.id; });
    return it == objects.end() ? nullptr : &*it;
  }

  // A template sees other secrets and configs as they are stored; their own templates are not expanded.
  Result<std::string> read(const std::string& file_name) const {
    for (const NamedReference& reference : references)
      if (const SecretObject* object = reference.file_name == file_name ? find(reference) : nullptr)
        return object->data;
    return fail(Code::kNotFound, kind + " target " + file_name + " not found");
  }
};

}  // namespace

// Returns the ID on the host. An empty value means root.
static Result<uint32_t> host_id(const std::vector<IdRange>& map, const std::string& text,
                                const std::string& field) {
  const std::optional<int64_t> id = text.empty() ? 0 : parse_int(text);
  if (!id || *id < 0 || *id >= UINT32_MAX)
    return fail(Code::kInvalid, "invalid " + field + " \"" + text + "\": use a numeric ID");
  const auto container_id = static_cast<uint32_t>(*id);
  if (map.empty()) return container_id;
  if (const auto mapped = to_host_id(map, container_id)) return *mapped;
  return fail(Code::kInvalid,
              field + " " + text + " is outside the range that userns-remap maps on this node");
}

static Result<> set_owner_and_mode(const std::string& file, const NamedReference& reference,
                                   const IdMap& ids) {
  TRY(const uint32_t uid, host_id(ids.uids, reference.uid, "uid"));
  TRY(const uint32_t gid, host_id(ids.gids, reference.gid, "gid"));
  // As in Docker, the setuid, setgid and sticky bits are ignored.
  if (::chmod(file.c_str(), reference.mode & 0777) != 0) return fail(sys_error(errno, "chmod", file));
  if (::chown(file.c_str(), uid, gid) != 0) return fail(sys_error(errno, "chown", file));
  return {};
}

Result<> TaskSecrets::write(const ClusterTask& task, const TemplateScope& scope,
                            const Assignments& assignments, TaskContainer& container) const {
  const FileSet secrets{"secret", "/run/secrets/", task.spec.container.secrets, assignments.secrets};
  const FileSet configs{"config", "/", task.spec.container.configs, assignments.configs};
  const auto render = [&](const SecretObject& object) -> Result<std::string> {
    if (object.templating.empty()) return object.data;
    return expand_file_template(
        object.data, scope,
        {container.config.env, [&](const std::string& name) { return secrets.read(name); },
         [&](const std::string& name) { return configs.read(name); }});
  };

  for (const FileSet* files : {&secrets, &configs})
    for (const NamedReference& reference : files->references) {
      const SecretObject* object = files->find(reference);
      if (!object)
        return fail(Code::kNotFound, files->kind + " " + reference.name + " not found on this node");
      TRY(const std::string content, render(*object));

      // The files are numbered, because one object can be mounted twice with different owners.
      const std::string dir = dir_ + "/" + task.meta.id + "/" + files->kind;
      const std::string path = dir + "/" + std::to_string(container.host.mounts.size());
      TRYV(make_dirs(dir, 0700));
      TRYV(write_file_as(path, content, reference, files->kind));

      const std::string& name = reference.file_name;
      Mount& mount = container.host.mounts.emplace_back();
      mount.type = "bind";
      mount.source = path;
      mount.target = name.starts_with('/') ? name : files->target_dir + name;
      mount.read_only = true;
    }
  return {};
}

// Writes a file with the owner and the mode that `reference` requests. `kind` is used only in errors.
Result<> TaskSecrets::write_file_as(const std::string& path, const std::string& content,
                                    const NamedReference& reference, const std::string& kind) const {
  TRYV(write_file(path, content, static_cast<int>(reference.mode & 0777)));
  if (const auto owned = set_owner_and_mode(path, reference, ids_); !owned)
    return fail(wrap(kind + " " + reference.name, owned.error()));
  return {};
}

// Truncates all secret and config files of a task to zero bytes.
static Result<> empty_files(const std::string& task_dir) {
  for (const auto& kind : list_dir_or_empty(task_dir))
    for (const auto& name : list_dir_or_empty(task_dir + "/" + kind)) {
      const std::string path = task_dir + "/" + kind + "/" + name;
      if (::truncate(path.c_str(), 0) != 0) return fail(sys_error(errno, "truncate", path));
    }
  return {};
}

void TaskSecrets::on_container_changed(const Container& container) const {
  const Phase phase = container.state.phase;
  const bool is_removed = phase == Phase::kRemoving || phase == Phase::kDead;
  if (!is_removed && phase != Phase::kExited) return;
  const std::string task_id = task_id_of(container);
  const std::string task_dir = dir_ + "/" + task_id;
  if (task_id.empty() || !exists(task_dir)) return;

  if (const auto released = is_removed ? remove_tree(task_dir) : empty_files(task_dir); !released)
    log::warn("failed to delete the secrets of a task",
              {{"task", task_id}, {"error", released.error().message}});
}

void TaskSecrets::remove(const std::string& task_id) const {
  (void)remove_tree(dir_ + "/" + task_id);  // The next daemon start removes what is left.
}

void TaskSecrets::remove_orphans(const std::map<std::string, std::string>& containers) const {
  for (const auto& task_id : list_dir_or_empty(dir_))
    if (!containers.contains(task_id) && task_id != kProxyDirectory) remove(task_id);
}

}  // namespace panal

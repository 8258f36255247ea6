// Writes a task's secrets and configs to memory-backed files, which are bind-mounted into its container.
#include <sys/stat.h>
#include <unistd.h>

#include "agent/task_executor.h"
#include "base/fd.h"
#include "base/text.h"
#include "swarm/spec/task_template.h"

namespace panal {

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
  if (::chmod(file.c_str(), reference.mode & 07777) != 0) return fail(sys_error(errno, "chmod", file));
  if (::chown(file.c_str(), uid, gid) != 0) return fail(sys_error(errno, "chown", file));
  return {};
}

// A template sees other secrets and configs as they are stored; their own templates are not expanded.
Result<std::string> TaskExecutor::render_content(const SecretObject& object, const ClusterTask& t,
                                                 const std::vector<std::string>& env) const {
  if (object.templating.empty()) return object.data;
  const auto reader = [](const std::string& kind, const std::vector<NamedReference>& refs,
                         const std::vector<SecretObject>& objects) {
    return [&refs, &objects, kind](const std::string& file) -> Result<std::string> {
      for (const auto& r : refs)
        for (const auto& o : objects)
          if (r.file_name == file && o.meta.id == r.id) return o.data;
      return fail(Code::kNotFound, kind + " target " + file + " not found");
    };
  };
  const ContainerSpec& spec = t.spec.container;
  return expand_file_template(object.data, {t, node_id_, deps_.description},
                              {env, reader("secret", spec.secrets, assignments_.secrets),
                               reader("config", spec.configs, assignments_.configs)});
}

Task<Result<>> TaskExecutor::write_secrets(const ClusterTask& t, TaskContainer& container) {
  HostConfig& host = container.host;
  const auto write_files = [&](const std::vector<NamedReference>& refs,
                               const std::vector<SecretObject>& objects, const std::string& kind,
                               const std::string& root) -> Result<> {
    for (const auto& r : refs) {
      const SecretObject* object = nullptr;
      for (const auto& o : objects)
        if (o.meta.id == r.id) object = &o;
      if (!object) return fail(Code::kNotFound, kind + " " + r.name + " not found on this node");
      TRY(const std::string content, render_content(*object, t, container.config.env));
      const std::string dir = deps_.secrets_dir + "/" + t.meta.id + "/" + kind;
      TRYV(make_dirs(dir, 0700));
      const std::string file =
          dir + "/" +
          std::to_string(host.mounts.size());  // One object can be mounted twice with different owners.
      TRYV(write_file(file, content, static_cast<int>(r.mode & 0777)));
      if (const auto owned = set_owner_and_mode(file, r, deps_.ids); !owned)
        return fail(wrap(kind + " " + r.name, owned.error()));
      const std::string target = r.file_name.starts_with('/') ? r.file_name : root + r.file_name;
      Mount m;
      m.type = "bind";
      m.source = file;
      m.target = target;
      m.read_only = true;
      host.mounts.push_back(std::move(m));
    }
    return {};
  };
  CO_TRYV(write_files(t.spec.container.secrets, assignments_.secrets, "secret", "/run/secrets/"));
  co_return write_files(t.spec.container.configs, assignments_.configs, "config", "/");
}

}  // namespace panal

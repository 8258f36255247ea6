// Secrets and configs of a task, as files in memory that are bound into its container.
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
  const auto inside = static_cast<uint32_t>(*id);
  if (map.empty()) return inside;
  if (const auto outside = id_outside(map, inside)) return *outside;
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

// What a template names of other secrets and configs is as they were stored: none is filled in for another.
Result<std::string> TaskExecutor::content_of(const SecretObject& object, const ClusterTask& t,
                                             const std::vector<std::string>& env) const {
  if (object.templating.empty()) return object.data;
  const auto reader = [](const std::string& kind, const std::vector<NamedReference>& refs,
                         const std::vector<SecretObject>& have) {
    return [&refs, &have, kind](const std::string& file) -> Result<std::string> {
      for (const auto& r : refs)
        for (const auto& o : have)
          if (r.file_name == file && o.meta.id == r.id) return o.data;
      return fail(Code::kNotFound, kind + " target " + file + " not found");
    };
  };
  const ContainerSpec& spec = t.spec.container;
  return fill_file(
      object.data, {t, node_id_, parts_.description},
      {env, reader("secret", spec.secrets, now_.secrets), reader("config", spec.configs, now_.configs)});
}

Task<Result<>> TaskExecutor::write_secrets(const ClusterTask& t, TaskContainer& wanted) {
  HostConfig& host = wanted.host;
  const auto place = [&](const std::vector<NamedReference>& refs, const std::vector<SecretObject>& have,
                         const std::string& kind, const std::string& root) -> Result<> {
    for (const auto& r : refs) {
      const SecretObject* object = nullptr;
      for (const auto& o : have)
        if (o.meta.id == r.id) object = &o;
      if (!object) return fail(Code::kNotFound, kind + " " + r.name + " not found on this node");
      TRY(const std::string content, content_of(*object, t, wanted.config.env));
      const std::string dir = parts_.secrets_dir + "/" + t.meta.id + "/" + kind;
      TRYV(make_dirs(dir, 0700));
      const std::string file =
          dir + "/" +
          std::to_string(host.mounts.size());  // one object may be asked for twice, with different owners
      TRYV(write_file(file, content, static_cast<int>(r.mode & 0777)));
      if (const auto owned = set_owner_and_mode(file, r, parts_.ids); !owned)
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
  CO_TRYV(place(t.spec.container.secrets, now_.secrets, "secret", "/run/secrets/"));
  co_return place(t.spec.container.configs, now_.configs, "config", "/");
}

}  // namespace panal

#include "compose/stack/mounts.h"

#include "compose/plan/convert.h"
#include "compose/spec/map_index.h"
#include "compose/stack/stack.h"

namespace panal::compose {
namespace {

// Converts an entry such as "/directory:size=1m,mode=700". Options other than size, mode, exec, noexec, ro
// and rw are dropped without a warning.
Result<Mount> convert_short_tmpfs(const std::string& text) {
  const size_t colon = text.find(':');
  const auto invalid = [&](const std::string& option, const std::string& expected) {
    return fail(Code::kInvalid, "invalid option \"" + option + "\" for tmpfs " + text.substr(0, colon) +
                                    ": expected " + expected);
  };
  Mount out;
  out.type = "tmpfs";
  out.target = text.substr(0, colon);
  for (const std::string& option : split(colon == text.npos ? "" : text.substr(colon + 1), ',')) {
    if (option.starts_with("size=")) {
      const auto size = parse_bytes(option.substr(5));
      if (!size) return invalid(option, "a size such as 64m");
      out.tmpfs_size_bytes = *size;
    } else if (option.starts_with("mode=")) {
      const std::string mode = option.substr(5);
      if (mode.empty() || mode.size() > 6 || mode.find_first_not_of("01234567") != mode.npos)
        return invalid(option, "an octal mode such as 1777");
      out.tmpfs_mode = static_cast<int>(std::strtol(mode.c_str(), nullptr, 8));
    } else if (option == "exec" || option == "noexec") {
      out.tmpfs_options.assign(1, {option});
    } else if (option == "ro" || option == "rw") {
      out.read_only = option == "ro";
    }
  }
  return out;
}

// `volume` is the top-level definition. Nodes create the volume from its options, unless it is external.
void set_named_volume(const YamlNode& volume, const std::string& stack, Mount& mount) {
  mount.source = volume.text_of("name");
  if (is_enabled(volume, "external")) return;
  mount.volume_labels = texts_by_key(volume.find("labels"));
  mount.volume_labels[kStackLabel] = stack;
  mount.driver_name = volume.text_of("driver");
  mount.driver_options = texts_by_key(volume.find("driver_opts"));
}

// Adds one entry of a service's `volumes`, in the long syntax.
Result<> add_mount(const Project& project, const std::string& stack, const YamlNode& entry,
                   ServiceRequest& request) {
  const std::string type = entry.text_of("type");
  if (type == "npipe" || type == "cluster")
    return fail(Code::kUnsupported, "swarm services do not support mounts of type " + type);
  std::vector<Mount>& mounts = request.spec.task.container.mounts;
  const std::string path = "TaskTemplate.ContainerSpec.Mounts." + std::to_string(mounts.size());
  Mount& mount = mounts.emplace_back();
  mount.type = type;
  mount.target = entry.text_of("target");
  mount.read_only = is_enabled(entry, "read_only");
  mount.consistency = entry.text_of("consistency");
  if (type == "bind" || type == "image") mount.source = entry.text_of("source");

  // The options for a type are in the field of the same name, such as `bind` or `tmpfs`.
  const YamlNode& options = field_or_empty(entry, type);
  if (type == "bind") mount.propagation = options.text_of("propagation");
  if (type == "image") mount.image_subpath = options.text_of("subpath");
  if (type == "tmpfs" && entry.find(type)) {
    // `docker stack deploy` ignores the mode.
    const int64_t mode = project.dialect == Dialect::kStack ? 0 : integer_field(options, "mode");
    if (!std::in_range<int>(mode))
      return fail(Code::kInvalid, "the mode of tmpfs " + mount.target + " is out of range");
    mount.tmpfs_mode = static_cast<int>(mode);
    mount.tmpfs_size_bytes = integer_field(options, "size");
    request.spell_out(path + ".TmpfsOptions");
  }
  if (type != "volume" || !entry.find("source")) return {};
  if (const YamlNode* volume = find_sorted(project.section("volumes"), entry.text_of("source"))) {
    mount.no_copy = is_enabled(options, "nocopy");
    mount.subpath = options.text_of("subpath");
    set_named_volume(*volume, stack, mount);
    request.spell_out(path + ".VolumeOptions");
  }
  return {};
}

}  // namespace

Result<> add_stack_mounts(const Project& project, const std::string& stack, const YamlNode& service,
                          ServiceRequest& request) {
  for (const YamlNode& entry : field_or_empty(service, "volumes").items)
    TRYV(add_mount(project, stack, entry, request));
  // `docker stack deploy` ignores `tmpfs` and `shm_size`.
  if (project.dialect == Dialect::kStack) return {};
  std::vector<std::string> entries = texts_of(service.find("tmpfs"));
  if (service.find("shm_size")) entries.push_back("/dev/shm:size=" + service.text_of("shm_size"));
  for (const std::string& entry : entries) {
    TRY(Mount mount, convert_short_tmpfs(entry));
    request.spec.task.container.mounts.push_back(std::move(mount));
  }
  return {};
}

}  // namespace panal::compose

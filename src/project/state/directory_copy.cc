#include "project/state/directory_copy.h"

#include "base/path.h"

namespace panal::project {

static constexpr size_t kMaxDirectoryCopyBytes = 256 << 20;
static constexpr const char* kDirectoryCopyIndex = "index.json";

template <class A>
void fields(A& a, DirectoryCopy& copy) {
  a("Release", copy.release);
  a("Directory", copy.directory);
  a("Root", copy.root);
  a("Files", copy.files);
  a("Access", copy.access);
}

static std::string name_copied_file(const Store& store, const std::string& name) {
  return store.path() + "/backup/" + name;
}

Result<DirectoryCopy> read_directory_copy(const Disk& disk, const Store& store) {
  const std::string path = name_copied_file(store, kDirectoryCopyIndex);
  if (!disk.exists(path)) return DirectoryCopy();
  TRY(const std::string text, disk.read_text(path, kMaxDirectoryCopyBytes));
  return decode_json<DirectoryCopy>(text);
}

Result<> write_directory_copy(Disk& disk, const Store& store, const DirectoryCopy& copy) {
  std::set<std::string> used = {kDirectoryCopyIndex};
  for (const auto& [path, version] : copy.files) {
    used.insert(digest_of(version));
    if (find_stored_file(disk, store, version)) continue;
    const std::string stored = name_copied_file(store, digest_of(version));
    TRYV(disk.save(stored, disk.content_of(path)));
    if (digest_of(disk.read_version(stored)) == digest_of(version)) continue;
    TRYV(disk.remove_all(stored));
    return fail(Code::kConflict, path + " is being changed");
  }
  const std::string index = name_copied_file(store, kDirectoryCopyIndex), text = encode_json(copy);
  if (disk.read_text(index, kMaxDirectoryCopyBytes) != text) TRYV(disk.save(index, bytes_of(text)));
  TRY(const std::vector<std::string> names, disk.list(name_copied_file(store, ""), SIZE_MAX));
  for (const std::string& name : names)
    if (!used.contains(name)) TRYV(disk.remove_all(name_copied_file(store, name)));
  return {};
}

std::optional<ByteSource> find_stored_file(const Disk& disk, const Store& store, const std::string& version) {
  if (version.size() < 2 || !is_valid_name(digest_of(version))) return std::nullopt;
  if (store.has_content(digest_of(version))) return store.content(digest_of(version));
  const std::string path = name_copied_file(store, digest_of(version));
  return disk.exists(path) ? std::optional(disk.content_of(path)) : std::nullopt;
}

}  // namespace panal::project

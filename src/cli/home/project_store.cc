#include "cli/home/project_store.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <set>

#include "sys/tls/sha256_digest.h"

namespace panal::home {

static constexpr size_t kMaxStateBytes = 256 << 20;
// A deployment that has not begun yet may need such content.
static constexpr int64_t kRecentContentSeconds = 24 * 3600;

template <class A>
void fields(A& a, FileAccess& access) {
  a("Mode", access.mode);
  a("UID", access.uid);
  a("GID", access.gid);
}
template <class A>
void fields(A& a, FileLedger& ledger) {
  a("Root", ledger.root);
  a("Manifest", ledger.manifest);
  a.opt("Files", ledger.files);
  a.opt("Pending", ledger.pending);
  a.opt("PrivateFiles", ledger.private_files);
  a.opt("StaleContainers", ledger.stale_containers);
  a("Deployment", ledger.deployment);
  a("Begun", ledger.begun);
}
template <class A>
void fields(A& a, DirectoryClaim& claim) {
  a("Directory", claim.directory);
  a("MayWrite", claim.may_write);
}

template <class T>
static Result<T> read_state_file(const std::string& path) {
  const Result<std::string> text = read_file(path, kMaxStateBytes);
  if (!text) return text.error().code == Code::kNotFound ? Result<T>(T()) : fail(text.error());
  Result<T> value = decode_json<T>(*text);
  return value ? value : fail(wrap("read " + path, value.error()));
}

static Result<Fd> lock_state_directory(const std::string& path) {
  TRYV(make_dirs(path));
  Fd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory || ::flock(directory.get(), LOCK_EX) != 0) return fail(sys_error(errno, "lock", path));
  return directory;
}

Result<Fd> ProjectStore::lock() const { return lock_state_directory(path_); }

// The root itself may be on a share without locks. No project's name starts with a dot.
Result<Fd> ProjectStore::lock_files(const std::string& root) const {
  return lock_state_directory(parent_ + "/.locks/" + sha256_hex(root));
}

Result<FileLedger> ProjectStore::read_ledger() const {
  return read_state_file<FileLedger>(path_ + "/files.json");
}

Result<> ProjectStore::write_ledger(const FileLedger& ledger) const {
  return write_file_atomic(path_ + "/files.json", encode_json(ledger));
}

Result<DirectoryClaim> ProjectStore::read_claim() const {
  return read_state_file<DirectoryClaim>(path_ + "/directory.json");
}

Result<> ProjectStore::write_claim(const DirectoryClaim& claim) const {
  TRYV(make_dirs(path_));
  return write_file_atomic(path_ + "/directory.json", encode_json(claim));
}

bool ProjectStore::is_claimed_by_another(const std::string& directory) const {
  for (const std::string& name : list_dir_or_empty(parent_)) {
    const auto claim = read_state_file<DirectoryClaim>(parent_ + "/" + name + "/directory.json");
    if (parent_ + "/" + name != path_ && claim && claim->directory == directory) return true;
  }
  return false;
}

bool ProjectStore::is_sent_version(const std::string& path, const std::string& version) const {
  return std::ranges::any_of(list_dir_or_empty(parent_), [&](const std::string& name) {
    const auto ledger = read_state_file<FileLedger>(parent_ + "/" + name + "/files.json");
    return ledger && ledger->files.contains(path) && ledger->files.at(path).version == version;
  });
}

Result<std::string> ProjectStore::add_content(const std::string& content) const {
  std::string digest = sha256_hex(content);
  const std::string path = path_ + "/content/" + digest;
  // Content that is sent again counts as recent.
  if (::utimensat(AT_FDCWD, path.c_str(), nullptr, 0) == 0) return digest;
  TRYV(make_dirs(path_ + "/content"));
  TRYV(write_file_atomic(path, content));
  return digest;
}

Result<std::string> ProjectStore::read_content(const std::string& digest) const {
  const bool is_digest = digest.find_first_not_of("0123456789abcdef") == digest.npos;
  Result<std::string> content = read_file(path_ + "/content/" + (is_digest ? digest : ""), kMaxStateBytes);
  if (content && sha256_hex(*content) == digest) return content;
  return fail(Code::kNotFound, "the node no longer has the files of that revision");
}

Result<compose::FileManifest> ProjectStore::read_manifest(const std::string& digest) const {
  if (digest.empty()) return compose::FileManifest();
  TRY(const std::string text, read_content(digest));
  return decode_json<compose::FileManifest>(text);
}

void ProjectStore::remove_unused_content(const std::vector<std::string>& manifests,
                                         const FileLedger& ledger) const {
  std::set<std::string> used(manifests.begin(), manifests.end());
  used.insert(ledger.manifest);
  const auto use = [&used](const std::string& version) {
    if (!version.empty()) used.insert(compose::digest_of(version));
  };
  // A manifest that cannot be read is of no use, and neither are its files.
  for (const std::string& digest : std::set(used))
    for (const auto& [path, file] : read_manifest(digest).value_or(compose::FileManifest()))
      use(file.version);
  for (const auto& [path, version] : ledger.pending) use(version);
  for (const auto& [path, record] : ledger.files)
    for (const auto& [wanted, version] : record.variants) use(version);

  for (const char* directory : {"/content/", "/staging/"})
    for (const std::string& name : list_dir_or_empty(path_ + directory))
      if (const std::string path = path_ + directory + name;
          !used.contains(name) && std::time(nullptr) - read_modification_time(path) > kRecentContentSeconds)
        (void)remove_tree(path);  // The next deployment tries again.
}

std::string ProjectStore::name_saved_copy(const std::string& path, const std::string& version) const {
  return path_ + "/saved/" + compose::digest_of(version).substr(0, 12) + path.substr(path.rfind('/'));
}

Result<std::string> ProjectStore::make_staging_directory() const {
  TRYV(make_dirs(path_ + "/staging"));
  std::string path = path_ + "/staging/XXXXXX";
  if (!::mkdtemp(path.data())) return fail(sys_error(errno, "mkdtemp", path));
  return path;
}

}  // namespace panal::home

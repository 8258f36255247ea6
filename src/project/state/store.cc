#include "project/state/store.h"

#include <fmt/core.h>

#include "sys/tls/sha256_digest.h"

namespace panal::project {

static constexpr size_t kMaxStateEntries = 10'000'000;
// A deployment may wait that long for its turn.
static constexpr Duration kIntentLifetime = std::chrono::hours(24);

struct StoredDirectory {
  std::string directory;
};

template <class A>
void fields(A& a, StoredDirectory& stored) {
  a("Directory", stored.directory);
}
template <class A>
void fields(A& a, FileRecord& record) {
  a("Version", record.version);
  a.opt("Written", record.is_written);
}
template <class A>
void fields(A& a, Guest& guest) {
  a("ID", guest.id);
  a("Name", guest.name);
  a("Owner", guest.owner);
}
template <class A>
void fields(A& a, Ledger& ledger) {
  a("Root", ledger.root);
  a.opt("Files", ledger.files);
  a.opt("Pending", ledger.pending);
  a.opt("PrivateFiles", ledger.private_files);
  a("Inputs", ledger.inputs);
  a.opt("Inodes", ledger.inodes);
  a.opt("Images", ledger.images);
  a.opt("RestoredImages", ledger.restored_images);
  a.opt("Guests", ledger.guests);
  a("Deployment", ledger.deployment);
  a("Begun", ledger.begun);
}
template <class A>
void fields(A& a, Intent& intent) {
  a("Previous", intent.previous);
  a("Accepted", intent.accepted);
  a("Named", intent.named);
  a("Seeds", intent.seeds);
  a("Tags", intent.tags);
  a("Manifests", intent.manifests);
  a.opt("Images", intent.images);
  a.opt("NoCheckpoint", intent.skips_checkpoint);
  a.opt("DataSets", intent.data_sets);
  a.opt("WorkingSets", intent.working_sets);
}
template <class A>
void fields(A& a, Snapshot& snapshot) {
  a("Deployment", snapshot.deployment);
  a("Release", snapshot.release);
  a("Stopped", snapshot.stopped);
  a("Tags", snapshot.tags);
  a("Records", snapshot.records);
  a("LastRuns", snapshot.last_runs);
  a("Last", snapshot.last);
  a("WasDeployed", snapshot.was_deployed);
  a.opt("NoCheckpoint", snapshot.skips_checkpoint);
  a.opt("Staying", snapshot.staying);
}

// Most orders leave most of the state as it is, and each write costs two syncs.
Result<> write_state(Disk& disk, const std::string& path, const std::string& text) {
  return disk.read_text(path, kMaxStateBytes) == text ? Result<>{} : disk.save(path, bytes_of(text));
}

static std::vector<std::string> list_state(const Disk& disk, const std::string& path) {
  return disk.list(path, kMaxStateEntries).value_or(std::vector<std::string>());
}

static ByteSource verified(ByteSource source, const std::string& digest, Error error) {
  return [source = std::move(source), digest, error = std::move(error)](const ByteSink& sink) -> Result<> {
    Sha256Digest found;
    TRYV(source([&](std::string_view chunk) {
      found.add(chunk);
      return sink(chunk);
    }));
    return found.finish_hex() == digest ? Result<>{} : fail(error);
  };
}

static bool is_digest(const std::string& text) {
  return text.size() == 64 && text.find_first_not_of("0123456789abcdef") == text.npos;
}

Ledger relocate(Ledger ledger, const std::string& directory) {
  if (ledger.directory.empty() || directory.empty() || ledger.directory == directory) return ledger;
  const PathMove move(ledger.directory, ledger.root.empty() ? ledger.directory : ledger.root, directory);
  move.apply(ledger.files);
  move.apply(ledger.private_files);
  for (auto& [service, versions] : ledger.inputs) move.apply(versions);
  ledger.directory = directory;
  ledger.root = move.new_root();
  return ledger;
}

std::string digest_manifest(const Manifest& files) {
  return files.empty() ? "" : sha256_hex(encode_json(files));
}

Store::Store(const Machine& machine, const std::string& project)
    : machine_(machine), project_(project), path_(machine.data_root + "/project-state/" + project) {}

Result<Fd> Store::lock() const { return machine_.disk.lock(path_, LockMode::kExclusive); }

// The root itself may be on a share without locks. No project's name starts with a dot.
Result<Fd> Store::lock_files(const std::string& root) const {
  return machine_.disk.lock(machine_.data_root + "/project-state/.locks/" + sha256_hex(root),
                            LockMode::kExclusive);
}

Result<Fd> Store::pin_content() const { return machine_.disk.lock(path_ + "/content", LockMode::kShared); }

std::vector<Store> Store::list_others() const {
  std::vector<Store> stores;
  for (const std::string& name : list_state(machine_.disk, machine_.data_root + "/project-state"))
    if (name != project_ && !name.starts_with('.')) stores.emplace_back(machine_, name);
  return stores;
}

Result<Ledger> Store::read_ledger() const {
  TRY(Ledger ledger, read_state<Ledger>(machine_.disk, path_ + "/files.json"));
  TRY(ledger.directory, read_directory());
  return ledger;
}

Result<std::string> Store::read_directory() const {
  TRY(StoredDirectory stored, read_state<StoredDirectory>(machine_.disk, path_ + "/directory.json"));
  return std::move(stored.directory);
}

Result<Snapshot> Store::read_snapshot() const {
  return read_state<Snapshot>(machine_.disk, path_ + "/before.json");
}

Result<HomeRelease> Store::read_last_release() const {
  return read_state<HomeRelease>(machine_.disk, path_ + "/release.json");
}

Result<std::map<std::string, std::string>> Store::read_last_runs() const {
  std::map<std::string, std::string> runs;
  for (const std::string& name : list_state(machine_.disk, path_ + "/last-run"))
    if (name.ends_with(".json")) {
      TRY(runs[name.substr(0, name.size() - 5)], machine_.disk.read_text(path_ + "/last-run/" + name));
    }
  return runs;
}

std::string Store::name_intent(HomeAction action, const HomeRelease& release) const {
  return fmt::format("{}/intents/{}-{}", path_, name_of(action), sha256_hex(release.content));
}

Result<std::optional<Intent>> Store::read_intent(HomeAction action, const HomeRelease& release) const {
  return read_state<std::optional<Intent>>(machine_.disk, name_intent(action, release));
}

Result<> Store::write_ledger(const Ledger& ledger) const {
  TRYV(write_state(machine_.disk, path_ + "/files.json", encode_json(ledger)));
  return write_state(machine_.disk, path_ + "/directory.json",
                     encode_json(StoredDirectory{ledger.directory}));
}

Result<> Store::write_snapshot(const Snapshot& snapshot) const {
  return write_state(machine_.disk, path_ + "/before.json", encode_json(snapshot));
}

Result<> Store::write_last_release(const HomeRelease& release) const {
  TRYV(write_state(machine_.disk, path_ + "/release.json", encode_json(release)));
  return machine_.disk.remove_all(path_ + "/removed");
}

Result<> Store::write_last_runs(const std::map<std::string, std::string>& runs) const {
  for (const std::string& name : list_state(machine_.disk, path_ + "/last-run"))
    if (!runs.contains(name.substr(0, name.rfind('.'))))
      TRYV(machine_.disk.remove_all(path_ + "/last-run/" + name));
  for (const auto& [service, text] : runs)
    TRYV(write_state(machine_.disk, path_ + "/last-run/" + service + ".json", text));
  return {};
}

Result<> Store::write_intent(HomeAction action, const HomeRelease& release, const Intent& intent) const {
  return machine_.disk.save(name_intent(action, release), bytes_of(encode_json(intent)));
}

Result<> Store::remove_intent(HomeAction action, const HomeRelease& release) const {
  return machine_.disk.remove_all(name_intent(action, release));
}

bool Store::has_content(const std::string& digest) const {
  return is_digest(digest) && machine_.disk.exists(path_ + "/content/" + digest);
}

Result<> Store::add_content(const std::string& digest, const ByteSource& content) const {
  const Error changed{Code::kConflict, "the file has changed meanwhile"};
  if (!is_digest(digest)) return fail(changed);
  return machine_.disk.save(path_ + "/content/" + digest, verified(content, digest, changed));
}

ByteSource Store::content(const std::string& digest) const {
  const Error lost{Code::kNotFound, "the node no longer has the files of that revision"};
  if (!has_content(digest)) return [lost](const ByteSink&) -> Result<> { return fail(lost); };
  return verified(machine_.disk.content_of(path_ + "/content/" + digest), digest, lost);
}

Result<std::string> Store::add_manifest(const Manifest& files) const {
  std::string digest = digest_manifest(files);
  if (!digest.empty() && !has_content(digest)) TRYV(add_content(digest, bytes_of(encode_json(files))));
  return digest;
}

Result<Manifest> Store::read_manifest(const std::string& digest) const {
  if (digest.empty()) return Manifest();
  std::string text;
  TRYV(content(digest)([&text](std::string_view chunk) {
    text += chunk;
    return Result<>{};
  }));
  return decode_json<Manifest>(text);
}

// What stays by a failure goes after the next deployment.
void Store::collect(std::vector<std::string> manifests) const {
  Disk& disk = machine_.disk;
  const Result<Fd> lock = disk.lock(path_ + "/content", LockMode::kExclusiveIfFree);
  if (!lock) return;
  std::set<std::string> used;
  const auto use = [&used](const Manifest& files) {
    for (const auto& [path, file] : files)
      if (!file.version.empty()) used.insert(digest_of(file.version));
  };
  for (const std::string& name : list_state(disk, path_ + "/intents")) {
    const std::string path = path_ + "/intents/" + name;
    if (machine_.now() - disk.status(path).modified > kIntentLifetime) (void)disk.remove_all(path);
    const Result<Intent> intent = read_state<Intent>(disk, path);
    if (!intent) return;
    manifests.insert(manifests.end(), intent->manifests.begin(), intent->manifests.end());
    use(intent->seeds);
  }
  for (const std::string& digest : std::set(manifests.begin(), manifests.end())) {
    const Result<Manifest> files = read_manifest(digest);
    if (!files && files.error().code != Code::kNotFound) return;
    use(files.value_or(Manifest()));
    used.insert(digest);
  }
  for (const std::string& name : list_state(disk, path_ + "/content"))
    if (!used.contains(name)) (void)disk.remove_all(path_ + "/content/" + name);
  (void)disk.remove_all(path_ + "/staging");
}

Result<> Store::clear(bool has_data) const {
  for (const char* name : {"/content", "/backup", "/staging", "/intents", "/before.json"})
    TRYV(machine_.disk.remove_all(path_ + name));
  for (const char* name : {"/release.json", "/last-run"})
    if (!has_data) TRYV(machine_.disk.remove_all(path_ + name));
  return has_data ? machine_.disk.save(path_ + "/removed", bytes_of("")) : Result<>{};
}

std::string Store::name_saved_copy(const std::string& path, const std::string& version) const {
  return path_ + "/saved/" + digest_of(version).substr(0, 12) + path.substr(path.rfind('/'));
}

std::string Store::name_staging_directory() const {
  return fmt::format("{}/staging/{}", path_, machine_.now().time_since_epoch().count());
}

}  // namespace panal::project

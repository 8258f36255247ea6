// What a node keeps below its data root about a project whose home it is. Later releases must keep reading
// it. Only the process that holds the lock changes the ledger and the snapshot.
#pragma once
#include "project/model/messages.h"

namespace panal::project {

struct FileRecord {
  std::string version =
      {};                   // the last one that Panal has written or was sent; empty: it has deleted the file
  bool is_written = false;  // Panal has created the file, and may delete it.
  bool is_sent = false;     // It has come with the last release, so a sender may remove it. Not stored.
};

// A container outside the project that shares a namespace with `owner`, which is a container's name.
struct Guest {
  std::string id = {}, name = {}, owner = {};
};

using FileVersions = std::map<std::string, std::string>;  // by absolute path

struct Ledger {
  std::string directory = {}, root = {};
  std::map<std::string, FileRecord> files = {};
  FileVersions pending = {};  // the writes that remain to be made
  // The files that were sent as private, or were private when Panal removed them, with the access that they
  // get when they are created.
  std::map<std::string, FileAccess> private_files = {};
  std::map<std::string, FileVersions> inputs = {};  // with which each service was last started
  std::map<std::string, uint64_t> inodes = {};      // of its directory and those that services write to
  std::map<std::string, std::string> images = {};   // the references of those that Panal has added, by ID
  std::vector<std::string> restored_images = {};  // the IDs of those that have returned without a build cache
  std::vector<Guest> guests = {};                 // that have yet to join a new owner
  std::string deployment = {};                    // the last one that has begun here
  int64_t begun = 0;                              // its start, in Unix nanoseconds
};
Ledger relocate(Ledger ledger, const std::string& directory);

// What a preparation hands to the order that applies its release.
struct Intent {
  HomeRelease previous = {};
  std::vector<Consequence> accepted = {};
  // The files that follow the sender whatever the node has, with the version that the sender has seen there.
  FileVersions named = {};
  Manifest seeds = {};
  std::map<std::string, std::string> tags = {};  // the IDs that it has built or pulled, by reference
  std::vector<std::string> manifests = {};       // of all releases that must remain usable
  std::vector<std::string> images = {};          // their IDs, likewise
  bool skips_checkpoint = false;
  std::vector<std::string> data_sets = {};     // the IDs of those that a rollback returns
  std::vector<std::string> working_sets = {};  // those whose clients worked before its order stopped them
};

// What the node had when a deployment began, for its undo.
struct Snapshot {
  std::string deployment = {};
  Release release = {};
  std::vector<std::string> stopped = {};  // services
  std::map<std::string, std::string> tags = {};
  std::map<std::string, FileRecord> records = {};
  std::map<std::string, std::string> last_runs = {};  // as they are stored, by service
  HomeRelease last = {};
  bool was_deployed = true;  // Otherwise, the deployment adopts the containers.
  bool skips_checkpoint = false;
  std::vector<std::string> staying = {};  // the services for which the undo has put the new release here
};

class Store {
 public:
  Store(const Machine& machine, const std::string& project);

  const std::string& project() const { return project_; }
  const std::string& path() const { return path_; }
  Result<Fd> lock() const;
  // For the files below a root, which the projects of one repository share.
  Result<Fd> lock_files(const std::string& root) const;
  // No content is collected while a preparation holds this.
  Result<Fd> pin_content() const;
  // Returns the stores of all other projects.
  std::vector<Store> list_others() const;

  // Each returns an empty value if nothing is stored.
  Result<Ledger> read_ledger() const;
  Result<std::string> read_directory() const;
  Result<Snapshot> read_snapshot() const;
  Result<HomeRelease> read_last_release() const;
  // The daemon records each service's last container when that is removed.
  Result<std::map<std::string, std::string>> read_last_runs() const;
  Result<std::optional<Intent>> read_intent(HomeAction action, const HomeRelease& release) const;

  Result<> write_ledger(const Ledger& ledger) const;
  Result<> write_snapshot(const Snapshot& snapshot) const;
  Result<> write_last_release(const HomeRelease& release) const;
  Result<> write_last_runs(const std::map<std::string, std::string>& runs) const;
  Result<> write_intent(HomeAction action, const HomeRelease& release, const Intent& intent) const;
  Result<> remove_intent(HomeAction action, const HomeRelease& release) const;

  bool has_content(const std::string& digest) const;
  // The bytes of both are verified as they pass.
  Result<> add_content(const std::string& digest, const ByteSource& content) const;
  ByteSource content(const std::string& digest) const;
  // The digest of an empty manifest is empty.
  Result<std::string> add_manifest(const Manifest& files) const;
  Result<Manifest> read_manifest(const std::string& digest) const;
  // Removes the content that neither these manifests nor a waiting intent needs.
  void collect(std::vector<std::string> manifests) const;
  // Removes all copies of the project's files, apart from those that people have edited. Without `has_data`,
  // the last release goes too. Otherwise, it is marked as that of a removed project.
  Result<> clear(bool has_data) const;

  // Returns where a file is kept that someone else had changed. Panal never removes it.
  std::string name_saved_copy(const std::string& path, const std::string& version) const;
  // Returns a directory for the sources of builds.
  std::string name_staging_directory() const;

 private:
  std::string name_intent(HomeAction action, const HomeRelease& release) const;

  const Machine& machine_;
  std::string project_, path_;
};

std::string digest_manifest(const Manifest& files);

constexpr size_t kMaxStateBytes = 256 << 20;
// Returns an empty value if the file is absent.
template <class T>
Result<T> read_state(const Disk& disk, const std::string& path) {
  const Result<std::string> text = disk.read_text(path, kMaxStateBytes);
  if (!text) return text.error().code == Code::kNotFound ? Result<T>(T()) : fail(text.error());
  Result<T> value = decode_json<T>(*text);
  return value ? value : fail(wrap("read " + path, value.error()));
}
Result<> write_state(Disk& disk, const std::string& path, const std::string& text);

template <class A>
void fields(A& a, FileAccess& access) {
  a("Mode", access.mode);
  a("UID", access.uid);
  a("GID", access.gid);
}

}  // namespace panal::project

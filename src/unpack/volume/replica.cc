#include "unpack/volume/replica.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <cstdio>

#include "filetree/volume_job.h"
#include "sys/disk/quota_project.h"
#include "unpack/volume/chunk_responder.h"
#include "unpack/volume/journal_player.h"
#include "unpack/volume/staging_area.h"
#include "unpack/volume/tree_version.h"

namespace panal::replication {

// The names in the replica's state directory.
static constexpr std::string_view kVersionFile = "version";  // One Commit record.
static constexpr std::string_view kJournalFile = "journal";
static constexpr std::string_view kPartialJournalFile = "journal.partial";
static constexpr std::string_view kStagingDir = "staging";

static Result<Fd> open_state_path(const std::string& path, int flags) {
  Fd fd(::open(path.c_str(), flags | O_CLOEXEC, 0600));
  if (!fd) return fail(sys_error(errno, "open", path));
  return fd;
}

static Result<> sync_state_directory(const std::string& path) {
  TRY(const Fd dir, open_state_path(path, O_RDONLY | O_DIRECTORY));
  if (::fsync(dir.get()) != 0) return fail(sys_error(errno, "fsync", path));
  return {};
}

Replica::Replica(Options options, Fd lock, ConfinedTree tree)
    : options_(std::move(options)),
      lock_(std::move(lock)),
      tree_(std::move(tree)),
      space_(tree_.root(), options_.grow) {}

Result<Replica> Replica::open(Options options) {
  TRY(Fd lock, open_state_path(options.state_dir, O_RDONLY | O_DIRECTORY));
  if (::flock(lock.get(), LOCK_EX) != 0) return fail(sys_error(errno, "lock", options.state_dir));
  TRY(ConfinedTree tree, ConfinedTree::open(options.data_dir, options.owners));
  return Replica(std::move(options), std::move(lock), std::move(tree));
}

std::string Replica::path_of(std::string_view name) const {
  return replica_state_path(options_.state_dir) + "/" + std::string(name);
}

Result<Commit> Replica::read_version() const {
  const auto file = open_state_path(path_of(kVersionFile), O_RDONLY);
  if (!file) return file.error().code == Code::kNotFound ? Result<Commit>{} : fail(file.error());
  RecordFileReader reader(file->get());
  TRY(const Record record, reader.next());
  TRY(const Message message, decode_message(record));
  if (!std::holds_alternative<Commit>(message)) return unexpected_message();
  return std::get<Commit>(message);
}

Result<> Replica::write_version(const Commit& version) {
  FieldWriter fields;
  std::string bytes;
  TRYV(append_record(bytes, encode_message(version, fields)));
  return write_file_atomic(path_of(kVersionFile), bytes);
}

Result<> Replica::remove_state_file(std::string_view name) {
  if (::unlink(path_of(name).c_str()) != 0)
    return errno == ENOENT ? Result<>{} : fail(sys_error(errno, "unlink", path_of(name)));
  return sync_state_directory(path_of(""));
}

// Plays the committed journal, records the new version, and removes the journal and the staged files. It does
// nothing if there is no committed journal.
Result<> Replica::apply_journal() {
  const auto journal = open_state_path(path_of(kJournalFile), O_RDONLY);
  if (!journal) return journal.error().code == Code::kNotFound ? Result<>{} : fail(journal.error());
  TRY(const Fd staging, open_state_path(path_of(kStagingDir), O_RDONLY | O_DIRECTORY));
  // The commit must be durable before the first change.
  TRYV(sync_state_directory(path_of("")));
  RecordFileReader reader(journal->get());
  JournalPlayer player(staging.get(), tree_);
  Message message;
  do {
    TRY(const Record record, reader.next());
    TRY(message, decode_message(record));
    TRYV(player.apply(message));
  } while (!std::holds_alternative<Commit>(message));
  TRYV(tree_.sync());
  TRYV(write_version(std::get<Commit>(message)));
  // A replay needs the staged files, so they go last.
  TRYV(remove_state_file(kJournalFile));
  return remove_tree(path_of(kStagingDir));
}

Result<std::string> Replica::recover() {
  if (auto applied = apply_journal(); !applied) {
    // If the disk was full, claim() tries to grow the pool that holds the volumes, and the journal is applied
    // once more. Any other failure is final.
    if (!space_.explain(applied.error()).is(kPoolFull) || !space_.claim(kFileOverheadBytes) ||
        !apply_journal())
      return fail(space_.explain(wrap("failed to apply the received changes", applied.error())));
  }
  TRY(Commit version, read_version());
  return std::move(version.label);
}

Result<> Replica::detach() {
  TRYV(recover());
  TRYV(remove_state_file(kVersionFile));
  return remove_tree(replica_state_path(options_.state_dir));
}

// Completes an interrupted update, or discards it if it cannot be applied, and creates the staging directory.
Result<> Replica::prepare_to_receive() {
  if (const auto recovered = recover(); !recovered) {
    // A full disk does not damage the journal, so it is kept for a later attempt.
    if (recovered.error().is(kPoolFull)) return fail(recovered.error());
    // The journal cannot be applied, but a sender is here to repair the files by comparing hashes.
    TRYV(remove_state_file(kVersionFile));
    TRYV(remove_state_file(kJournalFile));
  }
  // XFS moves a file into the data directory only if it belongs to the same quota project.
  const uint32_t project = quota_project(tree_.root());
  if (const auto staging = open_state_path(path_of(kStagingDir), O_RDONLY | O_DIRECTORY);
      staging && quota_project(staging->get()) != project)
    TRYV(remove_tree(path_of(kStagingDir)));
  TRYV(make_dirs(path_of(kStagingDir)));
  TRY(const Fd staging, open_state_path(path_of(kStagingDir), O_RDONLY | O_DIRECTORY));
  return quota_project(staging.get()) == project ? Result<>{} : set_quota_project(staging.get(), project);
}

Result<std::string> Replica::receive(Channel& channel) {
  if (auto prepared = prepare_to_receive(); !prepared) return fail(space_.explain(prepared.error()));
  if (auto committed = stage_and_commit(channel); !committed) {
    const Error error = space_.explain(committed.error());
    clean_up_after(error);
    return fail(error);
  }
  // recover() applies the journal that has just been committed.
  TRY(std::string label, recover());
  TRYV(channel.send(Done{}));
  TRYV(channel.flush());
  return label;
}

// Removes the state that a failed transfer should not leave. Failures are ignored, because the transfer has
// failed already, and the next one repeats these steps.
void Replica::clean_up_after(const Error& error) {
  (void)remove_tree(path_of(kPartialJournalFile));
  // Resuming is not worth keeping a disk full.
  if (error.is(kPoolFull)) (void)remove_tree(path_of(kStagingDir));
  // Without the version file, the sender cannot assume what the files contain, so the next transfer compares
  // hashes.
  if (error.is(kReplicaDamaged)) (void)remove_state_file(kVersionFile);
}

// Reports this replica's contents, stages the changes that the sender sends, and commits them by renaming the
// journal. The replica's files stay untouched.
Result<> Replica::stage_and_commit(Channel& channel) {
  TRY(const Commit version, read_version());
  TRY(const Fd staging_dir, open_state_path(path_of(kStagingDir), O_RDONLY | O_DIRECTORY));
  TRY(const Fd journal, open_state_path(path_of(kPartialJournalFile), O_WRONLY | O_CREAT | O_TRUNC));
  StagingArea staging(staging_dir.get(), journal.get(), tree_, space_);
  TRYV(channel.send(Hello{.version_id = version.version_id}));
  // The data that an interrupted transfer has staged need not be sent again.
  TRYV(staging.list_chunks([&](const Sha256Value& hash) { return channel.send(StagedChunk{hash}); }));
  TRYV(channel.send(EndOfList{}));
  TRYV(channel.flush());
  if (auto staged = stage_changes(channel, staging); !staged) {
    TRYV(staging.remove_links());
    return staged;
  }
  if (auto synced = tree_.sync(); !synced) {
    // The page cache may hold data that is not on the disk, so it must not be offered again.
    TRYV(remove_tree(path_of(kStagingDir)));
    return synced;
  }
  if (::rename(path_of(kPartialJournalFile).c_str(), path_of(kJournalFile).c_str()) != 0)
    return fail(sys_error(errno, "rename", path_of(kPartialJournalFile)));
  return {};
}

// Adds the sender's messages to the staging area, up to and including its Commit.
Result<> Replica::stage_changes(Channel& channel, StagingArea& staging) {
  TRY(Message message, channel.receive());
  // A sender that lacks this replica's version, or that verifies it, first requests the hashes of its files.
  if (std::holds_alternative<ListRequest>(message)) {
    TRYV(send_listing(channel));
    TRY(message, channel.receive());
  }
  ChunkResponder responder(tree_, options_.checksums);
  for (;;) {
    if (std::holds_alternative<Commit>(message)) return staging.add(message);
    if (const auto* request = std::get_if<ChunkRequest>(&message)) {
      TRY(ChunkResponse response, responder.respond(*request));
      TRYV(channel.send(std::move(response)));
      TRYV(channel.flush());
    } else {
      TRYV(staging.add(message));
    }
    TRY(message, channel.receive());
  }
}

// Sends a manifest of the replica's current files with the digests of their chunks.
Result<> Replica::send_listing(Channel& channel) {
  TRY(TreeVersion files,
      TreeVersion::open({.live_dir = options_.data_dir}, options_.owners, options_.state_dir));
  TRYV(files.for_each([&](const FileEntry& entry, const std::string& link_to) -> Result<> {
    TRYV(channel.send(entry));
    // A hard link has the same data as the path that was listed first.
    if (!entry.is_regular() || !link_to.empty()) return {};
    TRY(SparseFile file, files.open_data(entry));
    drop_cached_data(file.fd());
    return file.for_each_chunk({0, entry.size}, [&](const FileChunk& chunk) {
      // A chunk of zeros has no digest.
      const auto digest = chunk.digest();
      return digest ? channel.send(*digest) : Result<>{};
    });
  }));
  TRYV(channel.send(EndOfList{}));
  return channel.flush();
}

}  // namespace panal::replication

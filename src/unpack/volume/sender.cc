#include "unpack/volume/sender.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include <cerrno>
#include <cstdio>
#include <ctime>

#include "filetree/volume_job.h"
#include "unpack/volume/change_encoder.h"
#include "unpack/volume/path_list.h"
#include "unpack/volume/space_guard.h"

namespace panal::replication {
namespace {

// A ctime has the granularity of a clock tick, and is set when a write starts.
constexpr int64_t kCtimeMarginSeconds = 2;
constexpr int64_t kUncheckedListingBytes = 8 << 20;
constexpr std::string_view kSentPrefix = "sent-";

// Returns the time before which the ctimes of a scan are reliable. A write through mmap() changes the ctime
// only if the page was clean, so this function syncs the whole file system. tmpfs never writes pages back, so
// its result is zero, which means that no ctime is reliable.
Result<FileTime> make_ctimes_reliable(int data_root, time_t scan_start) {
  struct statfs disk;
  if (::fstatfs(data_root, &disk) != 0 || ::syncfs(data_root) != 0) return fail(sys_error(errno, "syncfs"));
  return disk.f_type == TMPFS_MAGIC ? FileTime{} : FileTime{scan_start - kCtimeMarginSeconds};
}

Result<std::string> read_manifest_id(const std::string& path) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return fail(sys_error(errno, "open", path));
  TRY(const ManifestReader manifest, ManifestReader::open(file.get()));
  return manifest.id();
}

class Sender {
 public:
  Sender(const SendOptions& options, const OwnerMap& owners, const std::string& state_dir, Channel& channel)
      : options_(options), owners_(owners), state_dir_(state_dir), channel_(channel) {}
  Result<SendResult> run();

 private:
  Result<> receive_hello();
  // Opens this node's copy of the receiver's version. Returns nullopt if there is none, if it cannot be read,
  // or for a verification. The caller then finds the differences by hashes.
  std::optional<TreeVersion> open_base() const;
  Result<TreeVersion> request_listing();
  // Both return the ID of the version that they have sent.
  Result<std::string> send_snapshot(TreeVersion& base, TreeVersion& target);
  Result<std::string> send_live_directory(TreeVersion& base, TreeVersion& target, time_t scan_start);
  Result<> send_changes(TreeVersion& base, TreeVersion& target, ChangeEncoder::Options encoder_options);
  ChunkVerifier::Options verifier_options(bool is_same_version);
  std::string sent_path(const std::string& id) const {
    return state_dir_ + "/" + std::string(kSentPrefix) + id;
  }

  const SendOptions& options_;
  const OwnerMap& owners_;
  const std::string& state_dir_;
  Channel& channel_;
  std::string receiver_version_;
  std::vector<Sha256Value> staged_chunks_;
  SendResult result_;
};

Result<SendResult> Sender::run() {
  const time_t scan_start = ::time(nullptr);
  TRY(TreeVersion target, TreeVersion::open(options_.tree, owners_, state_dir_));
  TRYV(receive_hello());
  std::optional<TreeVersion> base = open_base();
  if (!base) {
    TRY(base, request_listing());
  }
  TRY(const std::string version_id, target.kind() == TreeVersion::Kind::kLive
                                        ? send_live_directory(*base, target, scan_start)
                                        : send_snapshot(*base, target));
  TRYV(channel_.send(Commit{version_id, options_.label}));
  TRYV(channel_.flush());
  TRY(const Message response, channel_.receive());
  if (!std::holds_alternative<Done>(response)) return unexpected_message();
  return result_;
}

// Reads the receiver's version, and the chunks that it still has from an interrupted transfer.
Result<> Sender::receive_hello() {
  TRY(const Message first, channel_.receive());
  const auto* hello = std::get_if<Hello>(&first);
  if (!hello) return unexpected_message();
  // A receiver of a newer release announces a higher protocol version, but still understands this one.
  if (hello->protocol_version < kProtocolVersion) return unexpected_message();
  receiver_version_ = hello->version_id;
  for (;;) {
    TRY(const Message message, channel_.receive());
    if (std::holds_alternative<EndOfList>(message)) return {};
    const auto* chunk = std::get_if<StagedChunk>(&message);
    if (!chunk || staged_chunks_.size() >= kMaxStagedChunks) return unexpected_message();
    staged_chunks_.push_back(chunk->hash);
  }
}

std::optional<TreeVersion> Sender::open_base() const {
  if (receiver_version_.empty() || options_.mode == SendOptions::Mode::kVerify ||
      options_.mode == SendOptions::Mode::kVerifyTrustingSender)
    return std::nullopt;
  // The base of a live directory is the manifest of an earlier pass. The receiver's ID becomes part of its
  // path, so it must be hex.
  if (!options_.tree.live_dir.empty()) {
    if (receiver_version_.find_first_not_of("0123456789abcdef") != std::string::npos) return std::nullopt;
    Fd manifest(::open(sent_path(receiver_version_).c_str(), O_RDONLY | O_CLOEXEC));
    auto base = TreeVersion::open_digests(TreeVersion::Kind::kSentPass, std::move(manifest));
    return base ? std::optional(std::move(*base)) : std::nullopt;
  }
  // The snapshot to send is a candidate too, because the receiver may have it already.
  std::vector<VolumeTree> candidates = options_.bases;
  candidates.push_back(options_.tree);
  for (const VolumeTree& tree : candidates)
    if (read_manifest_id(tree.manifest_path).value_or("") == receiver_version_)
      if (auto base = TreeVersion::open(tree, owners_, state_dir_)) return std::move(*base);
  return std::nullopt;
}

// Fetches the receiver's manifest with its digests into a temporary file, and opens it as the base.
Result<TreeVersion> Sender::request_listing() {
  result_.compared_hashes = true;
  TRYV(channel_.send(ListRequest{}));
  TRYV(channel_.flush());
  TRY(Fd file, create_scratch_file(state_dir_));
  TRY(ManifestWriter manifest, ManifestWriter::create(file.get()));
  // The receiver is not trusted to end its listing before this node's disk is full.
  SpaceGuard space(file.get(), /*grow=*/{});
  for (int64_t allowed_bytes = kUncheckedListingBytes;;) {
    TRY(const Message message, channel_.receive());
    if (std::holds_alternative<EndOfList>(message)) break;
    if (const auto* entry = std::get_if<FileEntry>(&message)) {
      TRYV(manifest.add(*entry));
    } else if (const auto* digest = std::get_if<ChunkDigest>(&message)) {
      TRYV(manifest.add(*digest));
    } else {
      return unexpected_message();
    }
    // Each time the listing has grown by kUncheckedListingBytes, the disk must have room for as much again as
    // has been written so far.
    if (const int64_t written = ::lseek(file.get(), 0, SEEK_CUR); written > allowed_bytes) {
      TRYV(space.claim(written));
      allowed_bytes = written + kUncheckedListingBytes;
    }
  }
  TRYV(manifest.finish());
  return TreeVersion::open_digests(TreeVersion::Kind::kListing, std::move(file));
}

Result<std::string> Sender::send_snapshot(TreeVersion& base, TreeVersion& target) {
  if (base.id() != target.id()) TRYV(send_changes(base, target, {}));
  return target.id();
}

// Runs one pass (a transfer of a directory that is not a snapshot). It stores a manifest of what it has sent,
// which the next pass can use as its base.
Result<std::string> Sender::send_live_directory(TreeVersion& base, TreeVersion& target, time_t scan_start) {
  // The base stays, because the receiver keeps its version if this pass fails.
  for (const std::string& name : list_dir_or_empty(state_dir_))
    if (name.starts_with(kSentPrefix) && state_dir_ + "/" + name != sent_path(base.id()))
      TRYV(remove_tree(state_dir_ + "/" + name));

  // The file is named after the scan until it is complete.
  const std::string partial_path = sent_path(target.id() + ".partial");
  const Fd file(::open(partial_path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "create", partial_path));
  TRY(ManifestWriter sent, ManifestWriter::create(file.get()));
  ChangeEncoder::Options encoder_options{.sent = &sent,
                                         .is_changing = options_.mode == SendOptions::Mode::kPreCopy};
  // Only a pre-copy is followed by a pass that should skip unchanged files. Otherwise, no ctime is recorded.
  if (encoder_options.is_changing) {
    TRY(encoder_options.reliable_ctimes_before, make_ctimes_reliable(target.data_root(), scan_start));
  }
  TRYV(send_changes(base, target, std::move(encoder_options)));
  TRYV(sent.finish());
  if (::fdatasync(file.get()) != 0) return fail(sys_error(errno, "fsync", partial_path));
  // The rename fails if a concurrent pass has removed the file. The next pass then compares hashes.
  (void)::rename(partial_path.c_str(), sent_path(sent.id()).c_str());
  return sent.id();
}

ChunkVerifier::Options Sender::verifier_options(bool is_same_version) {
  using Policy = ChunkVerifier::Policy;
  ChunkVerifier::Options options{.repairs_dir = repairs_path(state_dir_)};
  // This includes a kCopy that has had to compare hashes with the same version.
  if (is_same_version) options.policy = Policy::kVerify;
  if (options_.mode == SendOptions::Mode::kVerifyTrustingSender) options.policy = Policy::kTrustSender;
  options.ask = [this](const ChunkRequest& request) -> Result<ChunkResponse> {
    TRYV(channel_.send(request));
    TRYV(channel_.flush());
    TRY(Message response, channel_.receive());
    if (!std::holds_alternative<ChunkResponse>(response)) return unexpected_message();
    return std::get<ChunkResponse>(std::move(response));
  };
  return options;
}

Result<> Sender::send_changes(TreeVersion& base, TreeVersion& target,
                              ChangeEncoder::Options encoder_options) {
  encoder_options.emit = [this](const Message& message) { return channel_.send(message); };
  // A difference means damage only if the receiver claims to have this version already.
  const bool is_same_version = receiver_version_ == target.id();
  PathList repaired;
  encoder_options.on_difference = [&](const std::string& path) {
    if (is_same_version) add_path(repaired, path);
  };
  ChunkVerifier verifier(verifier_options(is_same_version), result_);
  if (target.kind() == TreeVersion::Kind::kSnapshot) encoder_options.verifier = &verifier;
  encoder_options.on_progress = [&](int64_t done_bytes) {
    if (options_.on_progress) options_.on_progress(done_bytes, target.total_bytes());
  };
  encoder_options.staged_chunks = std::move(staged_chunks_);
  ChangeEncoder encoder(base, target, std::move(encoder_options));
  TRYV(encoder.run());
  result_.data_bytes = encoder.data_bytes();
  result_.damaged_count = repaired.count;
  result_.damaged_paths = std::move(repaired.paths);
  return {};
}

}  // namespace

Result<SendResult> send_volume(const SendOptions& options, const OwnerMap& owners,
                               const std::string& state_dir, Channel& channel) {
  return Sender(options, owners, state_dir, channel).run();
}

}  // namespace panal::replication

// Fuzzes the parser of replication streams, and what a receiver does with the messages. If the first byte is
// odd, the rest is a compressed stream. Otherwise it is the records, which the target compresses itself. The
// rest also serves as the pax records from which a backup's label is parsed.
//
// The receiver runs in a chroot, so that part needs root. It must not change the file next to the volume.
#include <fcntl.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include <csignal>
#include <thread>

#include "fuzz.h"
#include "io/volume_streams.h"
#include "unpack/volume/backup_format.h"
#include "unpack/volume/chunk_responder.h"
#include "unpack/volume/journal_player.h"
#include "unpack/volume/staging_area.h"
#include "unpack/volume/stream_parser.h"
#include "unpack/volume/zstd_writer.h"

using namespace panal;
using namespace panal::replication;

namespace {

constexpr size_t kMaxMessages = 64;
std::string root;

std::string encoded(const Message& message) {
  FieldWriter fields;
  std::string bytes;
  MUST(append_record(bytes, encode_message(message, fields)));
  return bytes;
}

// Stops at the first error.
std::vector<Message> parse(std::string_view stream, size_t chunk_size) {
  std::vector<Message> messages;
  StreamParser parser;
  while (messages.size() < kMaxMessages) {
    auto next = parser.next();
    if (!next || (!*next && stream.empty())) break;
    if (*next) {
      const std::string record = encoded(**next);
      RecordParser records;
      records.feed(record);
      MUST(encoded(decode_message(**records.next()).value()) == record);
      messages.push_back(std::move(**next));
    } else {
      parser.feed(stream.substr(0, chunk_size));
      stream.remove_prefix(std::min(chunk_size, stream.size()));
    }
  }
  return messages;
}

// Unlike a real receiver, it continues after an error, which reaches more states.
void stage_and_apply(const std::vector<Message>& messages) {
  ConfinedTree tree = ConfinedTree::open("/data").value();
  const Fd staging_dir(::open("/staging", O_RDONLY | O_DIRECTORY)), journal(::memfd_create("journal", 0));
  SpaceGuard space(tree.root(), {});
  StagingArea staging(staging_dir.get(), journal.get(), tree, space);
  ChunkResponder responder(tree, {});
  for (const Message& message : messages) {
    if (const auto* request = std::get_if<ChunkRequest>(&message))
      MUST(responder.respond(*request).value_or(ChunkResponse{}).bytes != "untouched");
    (void)staging.add(message);
  }
  (void)staging.add(Commit{});
  RecordFileReader reader(journal.get());
  JournalPlayer player(staging_dir.get(), tree);
  for (auto record = reader.next(); record; record = reader.next())
    (void)player.apply(decode_message(*record).value());
}

void receive_in_chroot(const std::vector<Message>& messages) {
  MUST(::unshare(CLONE_FS) == 0 && ::chroot(root.c_str()) == 0 && ::chdir("/") == 0);
  MUST(make_dirs("/data/dir") && make_dirs("/staging") && make_dirs("/outside"));
  MUST(write_file("/data/file", "old") && write_file("/outside/file", "untouched"));
  MUST(::symlink("/outside", "/data/link") == 0 && ::symlink("../outside/file", "/data/file-link") == 0);
  stage_and_apply(messages);
  struct stat file, dir;
  MUST(::stat("/outside/file", &file) == 0 && file.st_mode == (S_IFREG | 0600) && file.st_uid == 0 &&
       file.st_nlink == 1);
  MUST(::stat("/outside", &dir) == 0 && dir.st_mode == (S_IFDIR | 0700) && dir.st_uid == 0);
  MUST(read_file("/outside/file").value_or("") == "untouched" && list_dir_or_empty("/outside").size() == 1 &&
       list_dir_or_empty("/").size() == 3);
  for (const char* name : {"/data", "/staging", "/outside"}) MUST(remove_tree(name));
}

}  // namespace

extern "C" int LLVMFuzzerInitialize(int*, char***) {
  if (::geteuid() != 0) return 0;
  root = "/dev/shm/panal-fuzz-XXXXXX";
  MUST(::mkdtemp(root.data()));
  std::atexit([] { (void)remove_tree(root); });
  const rlimit limit{1 << 20, 1 << 20};  // A few bytes can describe a huge range.
  MUST(::setrlimit(RLIMIT_FSIZE, &limit) == 0 && std::signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  std::string stream(as_text(data + 1, size - 1));
  MUST(parse_backup_label(std::string(512, 'x') + stream).size() <= kMaxBackupLabelBytes);
  if (data[0] % 2 == 0) {
    const std::string records = std::exchange(stream, "");
    ZstdWriter compressor(1, [&](std::string_view bytes) -> Result<> {
      stream += bytes;
      return {};
    });
    MUST(compressor.write(records) && compressor.finish());
  }
  const std::vector<Message> messages = parse(stream, 1 + data[0]);
  if (!root.empty() && !messages.empty()) std::thread(receive_in_chroot, messages).join();
  return 0;
}

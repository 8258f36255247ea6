// Reads a container's own log files as chunks. Every function blocks.
#pragma once
#include "base/fd.h"
#include "engine/logs/log_reader.h"
#include "history/logs/log_chunk.h"
#include "model/history.h"

namespace panal::history {

// A container that has a log. It is stored beside the files of a removed one.
struct LogOrigin {
  Workload workload;
  std::string id, container;
  bool is_json = false;  // Its driver is json-file.
};
template <class A>
void fields(A& a, LogOrigin& origin) {
  fields(a, origin.workload);
  a("ID", origin.id);
  a("Container", origin.container);
  a("JSON", origin.is_json);
}

// It stays readable when the log rotates or the container is removed.
struct OpenLogFile {
  Fd fd;
  std::string path;  // when it was opened
  bool is_compressed = false;
  size_t size = 0;
  WallTime modified;

  // Replaces a compressed file with a temporary copy in `directory`.
  Result<> decompress(const std::string& directory);
  size_t chunk_count() const { return (size + kChunkBytes - 1) / kChunkBytes; }
};
// Returns the oldest file first.
Result<std::vector<OpenLogFile>> open_log_files(const std::string& directory, const LogOrigin& origin);

// Joins the parts of a line, also across the chunks that it reads in order.
class ChunkReader {
 public:
  // Adds the entries that begin in this part of the file.
  Result<> read(const OpenLogFile& file, size_t chunk_index);
  // Adds the unfinished lines.
  void finish();
  LogChunk take() { return std::exchange(chunk_, {}); }

 private:
  struct UnfinishedLine {
    LineStamp stamp;
    std::string text;
  };
  void add_entry(const LogLine& entry);

  LogChunk chunk_;
  std::array<UnfinishedLine, 2> unfinished_;  // of stdout and of stderr
};

}  // namespace panal::history

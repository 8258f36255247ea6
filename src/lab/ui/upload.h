// Receives files that the web UI uploads to a lab node, and stores them in the terminal's working directory.
#pragma once
#include <string>

#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal {

inline constexpr int64_t kMaxUploadBytes = 100 << 20;  // `panal lab load` handles images

struct FileUpload {
  std::string name;
  bool overwrite = false;
  int terminal_pid = 0;  // the terminal's session leader, or 0
  int node_pid = 0;      // any process of the node, to find its home directory
};

// Writes the request body to the file atomically and returns its directory. Fails with `kConflict` if the
// file exists and `overwrite` is false.
Task<Result<std::string>> receive_upload(AsioLoop& loop, HttpExchange& http, FileUpload upload);

}  // namespace panal

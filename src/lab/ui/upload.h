// Files that the page sends to a machine: they land in the folder that its terminal is in.
#pragma once
#include <string>

#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal {

inline constexpr int64_t kMaxUploadBytes = 100 << 20;  // images come as images: `panal lab load`

struct FileUpload {
  std::string name;
  bool overwrite = false;  // one that is there
  int terminal_pid = 0;    // the process that leads it; 0: there is none
  int node_pid = 0;        // a process of the machine, for its home folder then
};

/// Reads the request's body into the file; the folder where it is now. It is there whole or not at all.
/// kConflict: one of that name is there, and stays.
Task<Result<std::string>> receive_upload(AsioLoop& loop, HttpExchange& http, FileUpload upload);

}  // namespace panal

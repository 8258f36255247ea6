// Writes an archive from the daemon to a file or to stdout, for `save`, `export` and `cp`.
#pragma once
#include "client/http.h"

namespace panal::cli {

// Requests an archive and passes it to the sink.
using ArchiveSource = std::function<Result<>(const client::BodySink&)>;

// A failed write terminates the process, as described in cli/terminal/stdio.h.
Result<> download_to_stdout(const ArchiveSource& source);
// Writes the file atomically. If `file` is empty, it writes to stdout unless that is a terminal.
Result<> download(const ArchiveSource& source, const std::string& file);

}  // namespace panal::cli

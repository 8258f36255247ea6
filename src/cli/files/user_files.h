// Reads and writes the files that the user names as a command's input or output.
#pragma once
#include <functional>
#include <string>

#include "base/fd.h"
#include "client/http.h"

namespace panal::cli {

// An empty name and "-" stand for stdin.
Result<Fd> open_input(const std::string& file);
// Returns an in-memory file with the text, positioned at its start.
Result<Fd> make_input_file(const std::string& text);

// The file appears complete or not at all. This calls `write` with a temporary file beside `path` and renames
// that file into place if `write` succeeds. Only a regular file is replaced; a symbolic link to one stays a
// link. Any other kind of file is an error.
Result<> write_output_file(const std::string& path, int mode, const std::function<Result<>(int fd)>& write);

// Requests an archive from the daemon and passes it to the sink.
using ArchiveSource = std::function<Result<>(const client::BodySink&)>;

// A failed write terminates the process, as described in cli/terminal/stdio.h.
Result<> download_to_stdout(const ArchiveSource& source);
// Writes the file atomically. If `file` is empty, it writes to stdout unless that is a terminal.
Result<> download(const ArchiveSource& source, const std::string& file);

}  // namespace panal::cli

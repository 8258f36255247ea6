// Writes to stdout and stderr for commands that stream. The client ignores SIGPIPE so that a broken
// connection is an ordinary error; these functions restore the shell's convention for the two output streams.
#pragma once
#include <string_view>

#include "base/result.h"

namespace panal::cli {

// Writes all of `data` to descriptor 1 or 2, also if the parent process made it non-blocking.
Result<> write_output(int fd, std::string_view data);
// Whether write_output() has failed because the reader was gone.
bool output_pipe_broke();
// Whether the reader of standard output has closed its end. Compose polls this while it follows logs, because
// silent containers cause no write that would fail.
bool stdout_is_closed();
// Flushes standard output. If that or an earlier write failed, the process exits: by SIGPIPE if the reader is
// gone, otherwise with a message and exit code 1. A closed descriptor (EBADF) is not a failure.
void flush_or_exit();
// Like write_output(), but any failure, including EBADF, exits as in flush_or_exit().
void write_or_exit(int fd, std::string_view data);
// Terminates the process as the default action of SIGPIPE does.
[[noreturn]] void exit_by_sigpipe();

}  // namespace panal::cli

// Runs panal-unpack with streams as its standard input and output. Its exit status selects the error code;
// see unpack/main.cc.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal {

struct UnpackHooks {
  // Serves a socket that the program has as descriptor 3, until it has been closed there.
  std::function<Task<void>(Stream&)> serve_socket;
  // Runs once the sink has taken all output, or has failed.
  std::function<void()> on_output_end;
};

// Returns a source that yields `text` as its only chunk.
Source single_chunk_source(std::string text);

// `source` may be null. If the source or the sink fails, its pipe to the program is closed, and the call
// returns that error. `on_process` receives the PID after the start and 0 after the exit. The call returns
// once the source and the sink have finished too.
Task<Result<>> run_unpack(AsioLoop& loop, std::vector<std::string> argv, Source source, Sink sink,
                          std::function<void(int)> on_process = {}, UnpackHooks hooks = {});

}  // namespace panal

// Connects code that writes to a Sink with code that reads from a Source. It holds one chunk at a time.
#pragma once
#include "io/loop.h"
#include "io/stream.h"

namespace panal {

using Producer = std::function<Task<Result<>>(Sink)>;
using Consumer = std::function<Task<Result<>>(Source)>;

// Runs both, and returns the error of the one that fails first. The consumer reads a producer's error instead
// of the end of the data.
Task<Result<>> run_pipe(Loop& loop, Producer producer, Consumer consumer);

}  // namespace panal

// The interface through which the UI server reaches the lab. src/lab/ is a higher layer, so main() registers
// its implementation.
#pragma once
#include <memory>
#include <string>

#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal::cli {

class LabHandler {
 public:
  virtual ~LabHandler() = default;
  // Handles a request under /lab. The caller has already authenticated it.
  virtual Task<void> handle(HttpExchange& http) = 0;
  // Closes all streams and terminals and waits for them. The lab's nodes keep running.
  virtual Task<void> shut_down() = 0;
};

struct LabHandlerOptions {
  std::string name;         // --lab NAME
  std::string bin_dir;      // contains the Panal executables
  std::string daemon_host;  // the UI's daemon, which may be a node of this lab
};
using LabHandlerFactory = std::unique_ptr<LabHandler> (*)(AsioLoop& loop, const LabHandlerOptions& options);
// Returns the address of a running daemon in the lab, or "" if there is none.
using LabHostFinder = std::string (*)(const std::string& name);
// main() calls this before any command runs.
void register_lab(LabHandlerFactory factory, LabHostFinder finder);

}  // namespace panal::cli

namespace panal {

// The LabHandlerFactory of src/lab/ui/.
std::unique_ptr<cli::LabHandler> make_lab_handler(AsioLoop& loop, const cli::LabHandlerOptions& options);
// The LabHostFinder of src/lab/ui/.
std::string find_lab_host(const std::string& name);

}  // namespace panal

// The playground's part of the page. The floor above this one has it (src/lab/serve/): main() hands it over.
#pragma once
#include <memory>
#include <string>

#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal::cli {

class LabHandler {
 public:
  virtual ~LabHandler() = default;
  /// Answers a request whose path is "/lab" or below it. Whoever calls has checked that the page may ask.
  virtual Task<void> handle(HttpExchange& http) = 0;
  /// Ends streams and terminals, and waits for them; the playground's nodes go on.
  virtual Task<void> shut_down() = 0;
};

struct LabHandlerOptions {
  std::string name;         // --lab NAME
  std::string bin_dir;      // where Panal's programs are
  std::string daemon_host;  // whose cluster the page shows besides: it may be the playground's own
};
using LabHandlerFactory = std::unique_ptr<LabHandler> (*)(AsioLoop& loop, const LabHandlerOptions& options);
/// The address of an engine of the playground that is there; empty: there is none.
using LabHostFinder = std::string (*)(const std::string& name, const std::string& bin_dir);

}  // namespace panal::cli

namespace panal {

/// A cli::LabHandlerFactory, in src/lab/serve/.
std::unique_ptr<cli::LabHandler> make_lab_handler(AsioLoop& loop, const cli::LabHandlerOptions& options);
/// A cli::LabHostFinder, beside it.
std::string find_lab_host(const std::string& name, const std::string& dir);

}  // namespace panal

// The playground's part of the page. The floor above this one has it (src/lab/serve/): main() hands it over.
#pragma once
#include <memory>
#include <string>

#include "io/stream.h"
#include "sys/loop/asio_loop.h"

namespace panal::cli {

class Playground {
 public:
  virtual ~Playground() = default;
  /// Answers a request whose path is "/lab" or below it. Whoever calls has checked that the page may ask.
  virtual Task<void> answer(HttpExchange& http) = 0;
  /// Ends streams and terminals, and waits for them; the playground's nodes go on.
  virtual Task<void> end() = 0;
};

struct PlaygroundWish {
  std::string name;    // --lab NAME
  std::string folder;  // where Panal's programs are
  std::string engine;  // whose cluster the page shows besides: it may be the playground's own
};
using OpenPlayground = std::unique_ptr<Playground> (*)(AsioLoop& loop, const PlaygroundWish& wish);
/// The address of an engine of the playground that is there; empty: there is none.
using FindPlayground = std::string (*)(const std::string& name, const std::string& folder);

}  // namespace panal::cli

namespace panal {

/// A cli::OpenPlayground, in src/lab/serve/.
std::unique_ptr<cli::Playground> lab_playground(AsioLoop& loop, const cli::PlaygroundWish& wish);
/// A cli::FindPlayground, beside it.
std::string lab_engine(const std::string& name, const std::string& folder);

}  // namespace panal

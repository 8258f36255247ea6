// Implements HttpClient with `panal-unpack fetch`. Each request runs in its own process, confined to an empty
// directory.
#pragma once
#include "io/entropy.h"
#include "io/http_client.h"
#include "sys/loop/asio_loop.h"

namespace panal {

class FetchClient final : public HttpClient {
 public:
  // The empty directories are created in `sandboxes_dir`. It should be in memory, so that an alert about a
  // full disk can be sent.
  FetchClient(AsioLoop& loop, Entropy& entropy, std::string unpack_path, std::string sandboxes_dir)
      : loop_(loop),
        entropy_(entropy),
        unpack_path_(std::move(unpack_path)),
        sandboxes_dir_(std::move(sandboxes_dir)) {}
  Task<Result<HttpResponse>> round_trip(HttpClientRequest request) override;
  Task<std::vector<std::string>> resolve(std::string host) override;

 private:
  AsioLoop& loop_;
  Entropy& entropy_;
  std::string unpack_path_, sandboxes_dir_;
};

}  // namespace panal

// Computes SHA-256 digests, incrementally or in one call, and returns them in hexadecimal.
#pragma once
#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace panal::client {

class Sha256 {
 public:
  Sha256();
  void update(std::string_view data);
  // Returns the digest. It may be called only once.
  std::string finish();

 private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

std::string sha256(std::string_view text);

}  // namespace panal::client

// COMPAT
namespace panal::cli {
using client::Sha256;
using client::sha256;
}  // namespace panal::cli

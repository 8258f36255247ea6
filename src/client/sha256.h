// SHA-256 of texts and of what comes in pieces, in hexadecimal.
#pragma once
#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace panal::cli {

class Sha256 {
 public:
  Sha256();
  void update(std::string_view data);
  /// Once.
  std::string finish();

 private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

std::string sha256(std::string_view text);

}  // namespace panal::cli

// Fuzzes image references. A parsed reference must round-trip through its full and familiar forms.
#include "image/reference.h"
#include "fuzz.h"
#include "model/git_reference.h"
#include "model/git_tree.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto text = as_text(data, size);
  (void)looks_like_id(text);
  if (is_git_repository(std::string(text))) (void)parse_git_reference(std::string(text));
  if (const auto address = parse_git_address(std::string(text))) {
    MUST(!address->repository.url.starts_with('-'));
    const std::string link = std::string(kGitLinkPrefix) + address->pattern;
    MUST(select_inputs({{"a", link}, {"b/c", link}}, {address->pattern, "a/b", "b"}).size() <= 2);
  }
  const auto ref = parse_reference(text);
  if (!ref) return 0;
  MUST(parse_tagged_reference(text).has_value());
  const auto check_round_trip = [&](const std::string& form) {
    const auto decoded = parse_reference(form);
    MUST(decoded.has_value());
    MUST(decoded->full() == ref->full());
  };
  check_round_trip(ref->full());
  // Docker's familiar form is ambiguous in two cases: "docker.io/a.b/c" becomes "a.b/c", which names a host,
  // and 64 hexadecimal digits are an image ID.
  const std::string head = ref->path.substr(0, ref->path.find('/'));
  if (ref->domain != "docker.io" ||
      (head.find('.') == std::string::npos && head != "localhost" && ref->familiar_name().size() != 64))
    check_round_trip(ref->familiar());
  return 0;
}

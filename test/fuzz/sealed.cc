// Fuzzes encrypted files, stored certificates and unlock keys. Input must either be rejected or round-trip.
#include <unistd.h>

#include "ca/sealed_key.h"
#include "fuzz.h"
#include "node/unlock_key.h"
#include "sys/disk/file_vault.h"
#include "sys/disk/raft_records.h"

using namespace panal;

static Vault& vault() {
  static const std::unique_ptr<Vault> kVault = [] {
    char dir[] = "/tmp/panal-fuzz-XXXXXX";
    MUST(::mkdtemp(dir));
    auto opened = open_vault(dir);
    MUST(opened->open().has_value());
    return opened;
  }();
  return *kVault;
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(as_text(data, size));
  size_t at = 0;
  if (const auto seal = find_seal(&vault(), text, at); seal && *seal)
    (void)(*seal)->decrypt(0, text.substr(at));

  const SealPtr fresh = vault().create_seal().value();
  MUST(!fresh->decrypt(0, text).has_value());
  const std::string file = seal_record(fresh.get(), 0, text);
  at = 0;
  const SealPtr found = find_seal(&vault(), file, at).value();
  MUST(found->decrypt(0, decode_record(file, at).value()).value() == text);

  if (const auto pair = decode_certificate_file(vault(), text)) {
    const auto reparsed = decode_certificate_file(vault(), encode_certificate_file(vault(), *pair).value());
    MUST(reparsed.has_value());
    MUST(reparsed->key == pair->key);
  }
  if (const auto key = parse_unlock_key(text)) MUST(parse_unlock_key(*key).value() == *key);
  return 0;
}

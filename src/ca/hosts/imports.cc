#include "ca/hosts/imports.h"

#include <algorithm>
#include <set>
#include <span>
#include <tuple>

#include "base/text.h"
#include "ca/hosts/host_reconciler.h"

namespace panal {

static constexpr size_t kMaxImportBytes = 32 << 10;  // of the chain and the key
static constexpr size_t kMaxImportedNameBytes = 253;

static bool is_issued_later(const IssuedCertificate& a, const IssuedCertificate& b) {
  return std::tie(a.not_before, a.not_after) > std::tie(b.not_before, b.not_after);
}

// A certificate can have any bytes as a name, and clients print the names.
static bool is_importable_name(std::string_view name) {
  if (name.starts_with("*.")) name.remove_prefix(2);
  return !name.empty() && name.size() <= kMaxImportedNameBytes &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string_view::npos;
}

static std::optional<HostCertificate> parse_import(WebCrypto& crypto, const ImportedCertificate& certificate,
                                                   WallTime now) {
  if (certificate.chain.size() + certificate.key.size() > kMaxImportBytes) return std::nullopt;
  auto bundle = crypto.parse_named_bundle(certificate.chain + "\n" + certificate.key);
  if (!bundle || bundle->certificate.not_before > now || bundle->certificate.not_after <= now)
    return std::nullopt;
  std::erase_if(bundle->names, [](const std::string& name) { return !is_importable_name(name); });
  if (bundle->names.empty()) return std::nullopt;
  std::ranges::sort(bundle->names);
  // The ID depends only on the names, so a renewed certificate replaces its predecessor.
  return HostCertificate{.meta = {.id = "import/" + hex(crypto.sha256(join(bundle->names, ",")))},
                         .is_routed = false,
                         .imported = std::move(bundle->certificate),
                         .imported_names = std::move(bundle->names)};
}

Task<std::vector<HostCertificate>> parse_imports(Loop& loop, WebCrypto& crypto,
                                                 std::vector<ImportedCertificate> certificates) {
  std::vector<HostCertificate> imports;
  for (const ImportedCertificate& certificate : certificates) {
    co_await loop.yield();  // Parsing takes milliseconds.
    auto parsed = parse_import(crypto, certificate, loop.wall_now());
    if (!parsed) continue;
    const auto same = std::ranges::find(imports, parsed->imported_names, &HostCertificate::imported_names);
    if (same == imports.end())
      imports.push_back(std::move(*parsed));
    else if (is_issued_later(parsed->imported, same->imported))
      *same = std::move(*parsed);
  }
  co_return imports;
}

std::vector<std::string> covered_names(const std::vector<HostCertificate>& imports) {
  std::set<std::string> names;
  for (const HostCertificate& entry : imports)
    names.insert(entry.imported_names.begin(), entry.imported_names.end());
  return {names.begin(), names.end()};
}

Result<> check_imports_fit(const CertificateStore& store, const std::vector<HostCertificate>& imports) {
  size_t count = 0;
  for (const auto& [id, stored] : store.hosts()) count += stored.is_import();
  for (const HostCertificate& entry : imports) count += !store.find_host(entry.meta.id);
  if (count > kMaxImportedCertificates) return fail(Code::kInvalid, kTooManyImports);
  return {};
}

static Result<CertificateChanges> import_changes(const CertificateStore& store, WebCrypto& crypto,
                                                 std::span<const HostCertificate> imports, WallTime now) {
  CertificateChanges changes;
  for (const HostCertificate& entry : imports) {
    const HostCertificate* stored = store.find_host(entry.meta.id);
    if (stored && !is_issued_later(entry.imported, stored->imported)) continue;
    changes.hosts.push_back(entry);
    if (stored) changes.hosts.back().meta = stored->meta;
  }
  if (!store.issuer()) {
    TRY(changes.issuer, find_or_create_issuer(store, crypto, now));
  }
  return changes;
}

Task<Result<>> store_imports(CertificateStore& store, WebCrypto& crypto, std::vector<HostCertificate> imports,
                             WallTime now) {
  for (size_t done = 0; done < imports.size(); done += kMaxImportsPerCommit) {
    const auto batch =
        std::span(imports).subspan(done, std::min(imports.size() - done, kMaxImportsPerCommit));
    CO_TRYV(co_await commit_with_retry(store, [&] { return import_changes(store, crypto, batch, now); }));
  }
  co_return Result<>{};
}

ImportIndex::ImportIndex(const CertificateStore& store, WallTime now) {
  for (const auto& [id, stored] : store.hosts()) {
    if (stored.imported.not_after <= now) continue;
    for (const std::string& name : stored.imported_names) {
      const IssuedCertificate*& best = by_name_[name];
      if (!best || is_issued_later(stored.imported, *best)) best = &stored.imported;
    }
  }
}

const IssuedCertificate* ImportIndex::find(const std::string& host) const {
  auto found = by_name_.find(host);
  if (found == by_name_.end()) found = by_name_.find(covering_wildcard(host));
  return found == by_name_.end() ? nullptr : found->second;
}

}  // namespace panal

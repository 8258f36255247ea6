#include "ca/acme/dns_provider.h"

#include <fmt/core.h>

#include "ca/acme/messages.h"
#include "model/dns_credentials.h"
#include "model/traefik_dns_providers.h"
#include "swarm/http_ingress/values.h"

namespace panal::acme {

static constexpr size_t kMaxScriptOutputBytes = 64 << 10, kMaxShownOutputBytes = 2000;
static constexpr size_t kChallengeDigestBytes = 32;
static constexpr Duration kTestRecordPollInterval = 1s;

Task<bool> DnsProvider::has_credentials() { co_return !(co_await deps_.credentials()).empty(); }

Task<Result<>> DnsProvider::change(DnsCredentials credentials, DnsStep step, DnsRecord record,
                                   std::string& output) {
  std::string name = record.name;
  const auto option = credentials.variables.find(kIgnoreAliasesVariable);
  if (option == credentials.variables.end() || !parse_bool(option->second).value_or(false))
    name = co_await deps_.name_servers.delegated_name(record.name);
  // The name comes from the network, and the scripts put it into patterns, URLs and JSON.
  if (name.empty() || name.starts_with('-') || !is_alphanumeric_or(name, "-_."))
    co_return fail(Code::kInvalid, record.name + " is an alias of an invalid name");
  const Sink collect = [&output](std::string_view text) -> Task<Result<>> {
    output += text.substr(0, kMaxScriptOutputBytes - output.size());
    co_return Result<>{};
  };

  const DnsScriptJob job{std::move(credentials), name, record.value, step == DnsStep::kCleanup};
  const auto lock = co_await mutex_.lock(deps_.loop);
  const auto changed = co_await deps_.run_script(job, collect);
  if (changed) co_return changed;
  co_return fail(wrap(fmt::format("cannot {} {} at the DNS provider {}", job.is_removal ? "remove" : "create",
                                  name, job.credentials.provider),
                      changed.error()));
}

Task<Result<>> DnsProvider::run(DnsStep step, DnsRecord record) {
  DnsCredentials credentials = co_await deps_.credentials();
  if (credentials.empty()) co_return fail(Code::kNotFound, kNoDnsCredentials);
  std::string output;
  auto changed = co_await change(std::move(credentials), step, record, output);
  if (!changed && !output.empty())
    changed.error().message +=
        ": for details, run panal ingress acme --dns-test " + record.name.substr(record.name.find('.') + 1);
  co_return changed;
}

Task<bool> DnsProvider::wait_for_record(DnsRecord record, Duration timeout) {
  const MonoTime deadline = deps_.loop.now() + timeout;
  while (!co_await deps_.name_servers.have_record(record)) {
    if (deps_.loop.now() >= deadline) co_return false;
    co_await deps_.loop.sleep(kTestRecordPollInterval);
  }
  co_return true;
}

Task<Result<DnsTestResult>> DnsProvider::test(DnsCredentials credentials, std::string host,
                                              Duration timeout) {
  const DnsRecord record{challenge_record_name(host), base64url(deps_.entropy.bytes(kChallengeDigestBytes))};
  std::string output;
  const auto with_output = [&](const std::string& message) {
    if (output.empty()) return message;
    return message + ":\n" + redact_dns_output(output, credentials).substr(0, kMaxShownOutputBytes);
  };
  if (auto created = co_await change(credentials, DnsStep::kPresent, record, output); !created) {
    created.error().message = with_output(created.error().message);
    co_return fail(created.error());
  }

  // Some APIs reject a key with the status 200, and some scripts ignore the response.
  DnsTestResult result{.has_record_appeared = co_await wait_for_record(record, timeout)};
  if (!result.has_record_appeared)
    result.warnings.push_back(with_output(fmt::format(
        "the DNS credentials are not verified, because the test record {} did not appear. They may be wrong, "
        "the provider may be slow, or this node may see a private zone. The script reported no error",
        record.name)));

  output.clear();
  if (const auto removed = co_await change(credentials, DnsStep::kCleanup, record, output); !removed)
    result.warnings.push_back(
        with_output("the test record stays until you delete it, and so will those of orders: " +
                    removed.error().message));
  co_return result;
}

}  // namespace panal::acme

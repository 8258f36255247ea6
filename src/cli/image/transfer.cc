// Images on their way: pull, push, save, load, import; and who the user is at a registry.
#include <fcntl.h>
#include <termios.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "base/fd.h"
#include "cli/container/attach.h"
#include "cli/files/download.h"
#include "cli/format/json_progress.h"
#include "cli/format/values.h"
#include "cli/image/commands.h"
#include "cli/image/reference.h"
#include "cli/terminal/terminal.h"
#include "client/credentials.h"

namespace panal::cli {

static std::string whole_name(const ImageName& name, bool all_tags) {
  const std::string tag = !name.digest.empty() ? "@" + name.digest
                          : all_tags           ? ""
                                               : ":" + (name.tag.empty() ? "latest" : name.tag);
  return whole_repository(name.repository) + tag;
}

Result<int> pull_images(Session& s) {
  const std::string image = s.args.words[0];
  const ImageName name = split_name(image);
  const bool all = s.args.on("all-tags"), quiet = s.args.on("quiet");
  if (all && (!name.tag.empty() || !name.digest.empty()))
    return fail(Code::kInvalid, "tag can't be used with --all-tags/-a");
  if (!all && !quiet && name.tag.empty() && name.digest.empty()) std::puts("Using default tag: latest");
  std::fflush(stdout);
  TRYV(pull_image(s.engine, s.config, image, platform_of(s.args), all, stdout, quiet));
  std::puts(whole_name(name, all).c_str());
  return 0;
}

Result<int> push_images(Session& s) {
  const ImageName name = split_name(s.args.words[0]);
  const bool all = s.args.on("all-tags"), quiet = s.args.on("quiet");
  if (all && !name.tag.empty()) return fail(Code::kInvalid, "tag can't be used with --all-tags/-a");
  if (!all && !quiet && name.tag.empty()) std::puts("Using default tag: latest");
  std::fflush(stdout);
  std::string query = "/push?" + (all ? "" : "tag=" + url_encode(name.tag.empty() ? "latest" : name.tag));
  query += platform_query(s.args);
  Headers auth = auth_for_image(s.config, name.repository);
  if (auth.empty()) auth = {{"X-Registry-Auth", "e30="}};  // {}: the engine wants one
  Progress progress(stdout, quiet);
  TRYV(s.engine.stream(
      "POST", image_path(name.repository, query), [&](std::string_view data) { return progress.take(data); },
      "", auth));
  if (const auto done = progress.result(); !done) return fail(done.error());
  if (quiet) std::puts(whole_name(name, all).c_str());
  return 0;
}

Result<int> save_images(Session& s) {
  std::string query = "/images/get?";
  for (const auto& name : s.args.words) query += "names=" + url_encode(name) + "&";
  query.pop_back();
  return download(s, query + platform_query(s.args));
}

static Result<Fd> open_input(const std::string& file) {
  Fd fd(file.empty() || file == "-" ? ::dup(0) : ::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return fail(sys_error(errno, "open", file));
  return fd;
}

Result<int> load_images(Session& s) {
  const std::string file = s.args.get("input");
  if (file.empty() && ::isatty(0))
    return fail(Code::kInvalid, "requested load from stdin, but stdin is empty");
  TRY(const Fd from, open_input(file));
  TRYV(load_archive(s.engine, from.get(), s.args.on("quiet") || !::isatty(1), platform_query(s.args)));
  return 0;
}

Result<int> import_image(Session& s) {
  const std::string source = s.args.words[0];
  const bool is_address = source.starts_with("http://") || source.starts_with("https://");
  const ImageName name = split_name(s.args.words.size() > 1 ? s.args.words[1] : "");
  std::string query = "/images/create?fromSrc=" + url_encode(is_address ? source : "-") +
                      "&repo=" + url_encode(name.repository) + "&tag=" + url_encode(name.tag) +
                      "&message=" + url_encode(s.args.get("message"));
  for (const auto& change : s.args.all("change")) query += "&changes=" + url_encode(change);
  if (s.args.has("platform")) query += "&platform=" + url_encode(s.args.get("platform"));
  Progress progress(stdout);
  const Sink sink = [&](std::string_view data) { return progress.take(data); };
  if (is_address) {
    TRYV(s.engine.stream("POST", query, sink));
  } else {
    TRY(const Fd from, open_input(source));
    TRYV(s.engine.upload("POST", query, from.get(), sink, {{"Content-Type", "application/x-tar"}}));
  }
  if (const auto done = progress.result(); !done) return fail(done.error());
  return 0;
}

static Result<Credentials> asked_credentials(const Session& s, const std::string& registry) {
  const Args& args = s.args;
  if (args.has("password") && args.on("password-stdin"))
    return fail(Code::kInvalid, "--password and --password-stdin are mutually exclusive");
  Credentials who{args.get("username"), args.get("password"), ""};
  if (args.has("password"))
    complain("WARNING! Using --password via the CLI is insecure. Use --password-stdin.");
  if (args.on("password-stdin")) {
    if (who.user.empty()) return fail(Code::kInvalid, "Must provide --username with --password-stdin");
    TRY(who.password, read_all(0, 1 << 20));
    while (who.password.ends_with('\n') || who.password.ends_with('\r')) who.password.pop_back();
  }
  if (!who.user.empty() && !who.password.empty()) return who;
  if (who.user.empty()) {
    TRY(const Credentials known, credentials_of(s.config, registry));
    if (!known.empty()) return known;
  }
  if (!::isatty(0))
    return fail(Code::kInvalid, "Error: Cannot perform an interactive login from a non TTY device");
  if (who.user.empty()) who.user = ask("Username: ", false);
  if (who.password.empty()) who.password = ask("Password: ", true);
  if (who.user.empty() || who.password.empty()) return fail(Code::kInvalid, "Error: Password Required");
  return who;
}

Result<int> log_in(Session& s) {
  const std::string registry = registry_key(s.args.words.empty() ? "" : s.args.words[0]);
  TRY(Credentials who, asked_credentials(s, registry));
  JsonObject body{{"serveraddress", registry}, {"username", who.user}, {"password", who.password}};
  if (!who.token.empty()) body["identitytoken"] = who.token;
  TRY(const Json answer, s.engine.post("/auth", body));
  if (const std::string token = text_at(answer, {"IdentityToken"}); !token.empty())
    who = {who.user, "", token};
  TRYV(store_credentials(s.config, registry, who));
  if (stored_in_plain(s.config, registry))
    complain("\nWARNING! Your credentials are stored unencrypted in '" + s.config.folder() +
             "/config.json'.\nConfigure a credential helper to remove this warning. See\n"
             "https://docs.docker.com/go/credential-store/\n");
  std::puts(harmless(text_at(answer, {"Status"})).c_str());
  return 0;
}

Result<int> log_out(Session& s) {
  const std::string registry = registry_key(s.args.words.empty() ? "" : s.args.words[0]);
  std::printf("Removing login credentials for %s\n", registry.c_str());
  std::fflush(stdout);
  if (const auto done = erase_credentials(s.config, registry); !done)
    complain("WARNING: could not erase credentials: " + done.error().message);
  return 0;
}

}  // namespace panal::cli

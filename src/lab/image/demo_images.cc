#include "lab/image/demo_images.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <set>

#include "base/fd.h"
#include "base/text.h"
#include "cli/files/tar.h"
#include "client/images.h"
#include "client/json_lines.h"
#include "client/process.h"

// The statically linked build of greeter.c, embedded by cmake/generated.cmake.
extern "C" {
extern const char panal_greeter[];
extern const char panal_greeter_end[];
}

namespace panal {

namespace fs = std::filesystem;

// These programs are copied from the host, so that `docker exec -it ... sh` works.
static constexpr const char* kPrograms[] = {"sh", "ls", "cat", "env", "hostname", "id", "sleep"};

// Returns the shared libraries that a program needs.
static std::set<std::string> libraries_of(const std::string& program) {
  std::set<std::string> out;
  const auto ldd = client::capture_output({.argv = {"ldd", program}, .stderr_fd = client::kNullStream});
  if (!ldd) return out;
  for (const std::string& line : split(ldd->output, '\n'))
    for (const auto& token : split(trim(line), ' '))
      if (const auto path = trim(token); path.starts_with('/')) out.emplace(path);
  return out;
}

static void copy_with_parents(const std::string& file, const std::string& target) {
  std::error_code error;
  fs::create_directories(fs::path(target).parent_path(), error);
  fs::copy_file(file, target, fs::copy_options::overwrite_existing, error);
}

// Writes the web server into `scratch_dir`, with those of kPrograms that the host has and their libraries.
static Result<> populate_rootfs(const std::string& scratch_dir) {
  TRYV(make_dirs(scratch_dir + "/bin", 0755));
  TRYV(write_file(scratch_dir + "/bin/saludos", {panal_greeter, panal_greeter_end}, 0755));
  for (const std::string name : kPrograms) {
    const std::string program = exists("/bin/" + name) ? "/bin/" + name : "/usr/bin/" + name;
    if (!exists(program)) continue;
    copy_with_parents(program, scratch_dir + "/bin/" + name);
    for (const auto& library : libraries_of(program)) copy_with_parents(library, scratch_dir + library);
  }
  return {};
}

static Result<Fd> archive_rootfs(const std::string& scratch_dir) {
  Fd file(::memfd_create("image", MFD_CLOEXEC));
  if (!file) return fail(sys_error(errno, "memfd_create"));
  TRYV(cli::write_tar({.path = scratch_dir, .preserve_owner = false}, file.get()));
  return file;
}

// Imports the archive as saludos:`version`. The versions differ only in the variable VERSION.
static Result<> import_version(const client::Client& daemon, const Fd& archive, const std::string& version) {
  ::lseek(archive.get(), 0, SEEK_SET);
  const client::ImportOptions options{
      .archive_fd = archive.get(),
      .repository = "saludos",
      .tag = version,
      .changes = {"ENV VERSION=" + version, "ENV PATH=/bin", "EXPOSE 3000", "CMD [\"saludos\"]"}};
  std::string error;
  client::JsonLineReader progress([&](const Json& message) {
    error = string_at(message, {"error"});
    return error.empty();
  });
  TRYV(daemon.images().import_filesystem(options, progress.sink()));
  progress.finish();
  return error.empty() ? Result<>() : fail(Code::kInternal, error);
}

Result<> load_demo_images(const std::string& host, const std::string& scratch_dir) {
  TRYV(remove_tree(scratch_dir));
  TRYV(populate_rootfs(scratch_dir));
  TRY(const Fd archive, archive_rootfs(scratch_dir));
  TRYV(remove_tree(scratch_dir));
  const client::Client daemon({.host = host}, {}, "");
  for (const std::string version : {"1", "2", "3"})
    if (const auto imported = import_version(daemon, archive, version); !imported)
      return fail(wrap("saludos:" + version, imported.error()));
  return {};
}

}  // namespace panal

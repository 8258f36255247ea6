#include "lab/image/demo_images.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <set>

#include "base/fd.h"
#include "base/text.h"
#include "cli/files/tar.h"
#include "client/client.h"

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
  const std::unique_ptr<FILE, int (*)(FILE*)> list(::popen(("ldd " + program + " 2>/dev/null").c_str(), "r"),
                                                   ::pclose);
  char line[4096];
  while (list && std::fgets(line, sizeof line, list.get()))
    for (const auto& token : split(trim(line), ' '))
      if (const auto path = trim(token); path.starts_with('/')) out.emplace(path);
  return out;
}

static void copy_with_parents(const std::string& file, const std::string& target) {
  std::error_code error;
  fs::create_directories(fs::path(target).parent_path(), error);
  fs::copy_file(file, target, fs::copy_options::overwrite_existing, error);
}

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

static Result<std::string> archive_rootfs(const std::string& scratch_dir) {
  const Fd file(::memfd_create("image", MFD_CLOEXEC));
  if (!file) return fail(sys_error(errno, "memfd_create"));
  TRYV(cli::write_tar({.path = scratch_dir, .preserve_owner = false}, file.get()));
  ::lseek(file.get(), 0, SEEK_SET);
  return read_all(file.get(), 256 << 20);
}

Result<> load_demo_images(const std::string& host, const std::string& scratch_dir) {
  TRYV(remove_tree(scratch_dir));
  TRYV(populate_rootfs(scratch_dir));
  TRY(const std::string archive, archive_rootfs(scratch_dir));
  TRYV(remove_tree(scratch_dir));
  cli::Client client({.host = host}, {}, "");
  for (const std::string version : {"1", "2", "3"}) {
    std::string path = "/images/create?fromSrc=-&repo=saludos&tag=" + version;
    for (const std::string& line : {"ENV VERSION=" + version, std::string("ENV PATH=/bin"),
                                    std::string("EXPOSE 3000"), std::string("CMD [\"saludos\"]")})
      path += "&changes=" + url_encode(line);
    const auto loaded = client.call("POST", path, archive, {{"Content-Type", "application/x-tar"}});
    if (!loaded) return fail(wrap("saludos:" + version, loaded.error()));
    if (loaded->contains("\"error\"")) return fail(Code::kInternal, "saludos:" + version + ": " + *loaded);
  }
  return {};
}

}  // namespace panal

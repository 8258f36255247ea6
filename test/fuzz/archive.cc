// Fuzzes the extraction code of panal-unpack for layers, image archives and `docker cp`. It runs in a chroot,
// so the target does nothing unless it runs as root. The first byte selects the operation.
#include <fcntl.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <thread>

#include "base/fd.h"
#include "base/text.h"
#include "fuzz.h"
#include "unpack/commands.h"
#include "unpack/sandbox.h"

namespace panal {

// Replaces the sandbox of panal-unpack with one that confines only the calling thread, and starts no other.
Result<> enter_sandbox(const TreeJob& tree, XattrAccess, const std::function<void()>&) {
  MUST(::unshare(CLONE_FS) == 0 && ::chroot(tree.root.c_str()) == 0 && ::chdir("/") == 0);
  return {};
}

}  // namespace panal

using namespace panal;

namespace {

std::string root;

void run(uint8_t operation, const std::string& blob) {
  TreeJob job;
  job.root = root;
  job.no_overwrite_dir_non_dir = operation & 8;
  job.set_owner = operation & 16;
  Result<> result;
  switch (operation % 4) {
    case 0:
      result = unpack_layer(blob, "", root);
      break;
    case 1:
      result = extract_image_archive(root);
      break;
    case 2:
      result = put_path(job, "/");
      break;
    default:
      result = put_path(job, "/inner/folder");
  }
  MUST(result || !result.error().message.empty());
}

}  // namespace

extern "C" int LLVMFuzzerInitialize(int*, char***) {
  if (::geteuid() != 0) return 0;
  for (const char* parent : {"/tmp", "/dev/shm"}) {
    std::string name = std::string(parent) + "/panal-fuzz-XXXXXX";
    if (::mkdtemp(name.data())) (void)remove_tree(std::exchange(root, name));
  }
  MUST(!root.empty());
  std::atexit([] { (void)remove_tree(root); });
  const rlimit limit{1 << 20, 1 << 20};  // Bound the output of a compression bomb.
  MUST(::setrlimit(RLIMIT_FSIZE, &limit) == 0 && std::signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
  ::umask(0);
  MUST(std::freopen("/dev/null", "w", stdout) != nullptr);
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1 || root.empty()) return 0;
  const std::string inside = root + "/inner";
  MUST(::mkdir(root.c_str(), 0755) == 0 || errno == EEXIST);
  MUST(::mkdir(inside.c_str(), 0755) == 0 && ::mkdir((inside + "/folder").c_str(), 0755) == 0 &&
       ::symlink("/inner", (inside + "/folder/link").c_str()) == 0);
  const Fd input(::memfd_create("input", MFD_CLOEXEC));
  MUST(input && write_all(input.get(), as_text(data + 1, size - 1)) &&
       ::lseek(input.get(), 0, SEEK_SET) == 0);
  MUST(::dup2(input.get(), 0) == 0);
  std::thread(run, data[0], "/proc/self/fd/0").join();
  (void)remove_tree(root);
  return 0;
}

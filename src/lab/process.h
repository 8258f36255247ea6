// Processes that a later command knows again: by their number and the moment they started at.
#pragma once
#include <cstdint>

namespace panal {

/// In the kernel's ticks; 0: there is none with that number, or it has ended.
uint64_t process_start_time(int pid);
bool is_process_alive(int pid, uint64_t start);
/// Sends the signal and waits until the process is gone; after 2 s it is killed. Another process that has got
/// its number since is left alone.
void terminate_process(int pid, uint64_t start, int signal);

}  // namespace panal

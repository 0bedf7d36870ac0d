// Linked into the native Linux executable; see docs/adr/0048-method-order.md.
//
// Before Main, the runtime expands its type data into the zero-initialized segment. With normal pages, the page faults
// take a third of a short command's time. This runs earlier, and asks for huge pages there.

#define _DEFAULT_SOURCE
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

// The linker defines these at the start and the end of the segment.
extern char __bss_start[], _end[];

__attribute__((constructor)) static void request_huge_pages(void)
{
    const uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
    const uintptr_t start = ((uintptr_t)__bss_start + page - 1) & ~(page - 1);

    // If the system has no transparent huge pages, the call fails and normal pages are used.
    (void)madvise((void *)start, (uintptr_t)_end - start, MADV_HUGEPAGE);
}

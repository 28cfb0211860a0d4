/*
 * Injects data loss, I/O errors and delays into one process. Loaded with LD_PRELOAD, it sits between a node (the JVM and
 * RocksDB) and the C library and tracks every file under one directory.
 *
 *   FAULTY_DISK_DATA   the directory to track
 *   FAULTY_DISK_STATE  a directory outside of it, on the same file system, for the undo state
 *   FAULTY_DISK_ORDER  if set, directory changes and truncations persist in order; see below
 *
 * It keeps what is needed to undo whatever was not synced; power-cut.c undoes it when the process is dead. What counts as synced:
 *   - a file's bytes and its size after fsync or fdatasync of the file;
 *   - a new file's name after a sync of the file or of its directory, as on ext4 and XFS;
 *   - every other change of a directory (rename, link, removal, new directory) after a sync of a directory that it changed;
 *   - every change that a synced change depends on, such as a new file's parent directories.
 * This is the minimum that POSIX allows, and about what btrfs and f2fs do. ext4 and XFS write all directory changes, and truncations, in
 * order, so each sync persists all earlier ones. FAULTY_DISK_ORDER simulates that.
 * As in Linux's page cache, bytes whose sync failed are lost unless rewritten, even if a later sync succeeds.
 *
 * Rules in a mapped file make operations fail or wait; faulty-disk.h has their layout.
 */
#define _GNU_SOURCE
#include "faulty-disk.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { FOLLOWED = 1, APPENDS = 2, SYNCS = 4 };
enum { MAX_DESCRIPTORS = 1 << 20, BUCKETS = 1 << 16 };

static char data[MAX_PATH];
static char state[MAX_PATH];
static struct unsynced *unsynced; /* NULL = nothing is tracked */
static struct rule *rules;
static unsigned char descriptors[MAX_DESCRIPTORS];

/* Lock order: file, names, tables. */
static pthread_mutex_t file_locks[256];
static pthread_mutex_t names_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_mutex_t tables_lock = PTHREAD_MUTEX_INITIALIZER;

/* Finds pages by file and number, and all pages of a file; guarded by tables_lock. Entries are numbers + 1. */
static uint32_t bucket_first[BUCKETS], bucket_next[MAX_PAGES];
static uint32_t file_first[MAX_FILES], file_next[MAX_PAGES];
static uint32_t free_pages[MAX_PAGES], free_count;

/* Raw system calls, needed because this library overrides the C library's functions. */
static int real_openat(int directory, const char *path, int flags, mode_t mode) {
  return syscall(SYS_openat, directory, path, flags, mode);
}
static int real_close(int fd) { return syscall(SYS_close, fd); }
static int real_truncate(int fd, off_t size) { return syscall(SYS_ftruncate, fd, size); }
static int real_unlink(int directory, const char *path, int flags) { return syscall(SYS_unlinkat, directory, path, flags); }
static int real_link(const char *from, const char *to) { return syscall(SYS_linkat, AT_FDCWD, from, AT_FDCWD, to, 0); }

static void die(const char *why, const char *what) {
  char line[MAX_PATH + 200];
  int length = snprintf(line, sizeof line, "faulty disk: %s: %s\n", why, what);
  syscall(SYS_write, 2, line, length);
  abort();
}

/* ---- rules ---- */

static int applies(enum operation operation, const char *path) {
  int error = 0;
  for (int i = 0; i < MAX_RULES; i++) {
    struct rule *rule = &rules[i];
    if (!(__atomic_load_n(&rule->operations, __ATOMIC_ACQUIRE) & operation) || !strstr(path, rule->path)) {
      continue;
    }
    int left = __atomic_load_n(&rule->left, __ATOMIC_RELAXED);
    if (left == 0 || (left > 0 && __atomic_fetch_sub(&rule->left, 1, __ATOMIC_RELAXED) <= 0)) {
      continue;
    }
    __atomic_fetch_add(&rule->applied, 1, __ATOMIC_RELAXED);
    if (rule->delay_millis > 0) {
      struct timespec delay = {rule->delay_millis / 1000, rule->delay_millis % 1000 * 1000000L};
      nanosleep(&delay, NULL);
    }
    while (rule->delay_millis < 0 && __atomic_load_n(&rule->operations, __ATOMIC_ACQUIRE)) {
      usleep(20000);
    }
    error = rule->error ? rule->error : error;
  }
  return error;
}

static int any_rule(void) {
  for (int i = 0; i < MAX_RULES; i++) {
    if (__atomic_load_n(&rules[i].operations, __ATOMIC_ACQUIRE)) {
      return 1;
    }
  }
  return 0;
}

static int applies_to(enum operation operation, int fd) {
  if (!any_rule()) {
    return 0;
  }
  char link[64], path[MAX_PATH];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path - 1);
  path[length < 0 ? 0 : length] = 0;
  return applies(operation, path);
}

/* ---- unsynced bytes ---- */

static uint32_t bucket(uint32_t file, uint64_t number) { return (number * 2654435761u + file * 40503u) % BUCKETS; }

static pthread_mutex_t *lock_of(const struct stat *is) { return &file_locks[is->st_ino % 256]; }

static uint32_t find_file(uint64_t inode) {
  for (uint32_t i = 0; i < unsynced->files_used; i++) {
    if (unsynced->files[i].inode == inode) {
      return i;
    }
  }
  return MAX_FILES;
}

static uint32_t file_of(const struct stat *is) {
  uint32_t found = find_file(is->st_ino);
  if (found != MAX_FILES) {
    return found;
  }
  found = find_file(0);
  if (found == MAX_FILES) {
    found = unsynced->files_used;
    if (found == MAX_FILES) {
      die("too many files with changes that were not synced", data);
    }
  }
  struct file *file = &unsynced->files[found];
  file->synced_size = is->st_size;
  file->cut_to = NEVER;
  __atomic_store_n(&file->inode, is->st_ino, __ATOMIC_RELEASE);
  if (found == unsynced->files_used) {
    __atomic_store_n(&unsynced->files_used, found + 1, __ATOMIC_RELEASE);
  }
  return found;
}

static void index_page(uint32_t id) {
  struct page *page = &unsynced->pages[id];
  uint32_t at = bucket(page->file, page->number);
  bucket_next[id] = bucket_first[at];
  bucket_first[at] = id + 1;
  file_next[id] = file_first[page->file];
  file_first[page->file] = id + 1;
}

static uint32_t find_page(uint32_t file, uint64_t number) {
  uint32_t entry = bucket_first[bucket(file, number)];
  while (entry && (unsynced->pages[entry - 1].file != file || unsynced->pages[entry - 1].number != number)) {
    entry = bucket_next[entry - 1];
  }
  return entry;
}

static uint32_t new_page(uint32_t file, uint64_t number) {
  uint32_t id;
  if (free_count > 0) {
    id = free_pages[--free_count];
  } else {
    id = unsynced->pages_used;
    if (id == MAX_PAGES) {
      die("too many pages that were not synced", data);
    }
    unsynced->pages_used++;
  }
  unsynced->pages[id].file = file;
  unsynced->pages[id].number = number;
  return id;
}

/* Removes a page from its (short) bucket chain. The caller updates the file's chain. */
static void free_page(uint32_t id) {
  struct page *page = &unsynced->pages[id];
  uint32_t *link = &bucket_first[bucket(page->file, page->number)];
  while (*link != id + 1) {
    link = &bucket_next[*link - 1];
  }
  *link = bucket_next[id];
  __atomic_store_n(&page->state, FREE, __ATOMIC_RELEASE);
  free_pages[free_count++] = id;
}

/* Saves the durable contents of a range before it changes. Nothing past the synced size is durable. */
static void keep(int fd, const struct stat *is, uint64_t from, uint64_t to) {
  pthread_mutex_lock(&tables_lock);
  uint32_t number = file_of(is);
  struct file *file = &unsynced->files[number];
  for (uint64_t at = from / PAGE; at * PAGE < to; at++) {
    uint32_t entry = find_page(number, at);
    if (entry) {
      unsynced->pages[entry - 1].state = DIRTY;
    } else if (at * PAGE < file->synced_size) {
      uint32_t id = new_page(number, at);
      unsigned char *image = unsynced->images[id];
      ssize_t length = syscall(SYS_pread64, fd, image, PAGE, at * PAGE);
      if (length < 0) {
        die("cannot read what is to be overwritten", strerror(errno));
      }
      memset(image + length, 0, PAGE - length);
      __atomic_store_n(&unsynced->pages[id].state, DIRTY, __ATOMIC_RELEASE);
      index_page(id);
    }
  }
  pthread_mutex_unlock(&tables_lock);
}

static void synced(const struct stat *is) {
  pthread_mutex_lock(&tables_lock);
  uint32_t number = find_file(is->st_ino);
  if (number != MAX_FILES) {
    struct file *file = &unsynced->files[number];
    uint32_t lost = 0;
    file->synced_size = is->st_size;
    file->cut_to = NEVER;
    for (uint32_t entry = file_first[number], next; entry; entry = next) {
      struct page *page = &unsynced->pages[entry - 1];
      next = file_next[entry - 1];
      if (page->state == LOST && page->number * PAGE < file->synced_size) {
        file_next[entry - 1] = lost;
        lost = entry;
      } else {
        free_page(entry - 1);
      }
    }
    file_first[number] = lost;
    if (!lost) {
      __atomic_store_n(&file->inode, 0, __ATOMIC_RELEASE);
    }
  }
  pthread_mutex_unlock(&tables_lock);
}

static void lost(const struct stat *is) {
  pthread_mutex_lock(&tables_lock);
  uint32_t number = find_file(is->st_ino);
  if (number != MAX_FILES) {
    for (uint32_t entry = file_first[number]; entry; entry = file_next[entry - 1]) {
      unsynced->pages[entry - 1].state = LOST;
    }
    for (uint64_t at = (unsynced->files[number].synced_size + PAGE - 1) / PAGE; at * PAGE < (uint64_t)is->st_size; at++) {
      if (!find_page(number, at)) {
        uint32_t id = new_page(number, at);
        memset(unsynced->images[id], 0, PAGE);
        __atomic_store_n(&unsynced->pages[id].state, LOST, __ATOMIC_RELEASE);
        index_page(id);
      }
    }
  }
  pthread_mutex_unlock(&tables_lock);
}

/* A new file may reuse a deleted file's inode number. */
static void forget(uint64_t inode) {
  struct stat is = {.st_ino = inode, .st_size = 0};
  synced(&is);
}

/* ---- unsynced names ---- */

static void normalize(char *path) {
  char *to = path;
  for (char *from = path; *from; from++) {
    if (from[0] == '/' && (from[1] == '/' || from[1] == 0 || (from[1] == '.' && (from[2] == '/' || from[2] == 0)))) {
      from += from[1] == '.';
      continue;
    }
    *to++ = *from;
  }
  *to = 0;
}

/* Whether a path is in the tracked directory; the absolute path is written to a buffer of MAX_PATH. */
static int followed_path(int directory, const char *path, char *whole) {
  whole[0] = 0;
  if (!unsynced || !path) {
    return 0;
  }
  int length = 0;
  if (path[0] != '/') {
    char link[64] = "/proc/self/cwd";
    if (directory != AT_FDCWD) {
      snprintf(link, sizeof link, "/proc/self/fd/%d", directory);
    }
    length = readlink(link, whole, MAX_PATH - 1);
    if (length < 0) {
      return 0;
    }
    whole[length++] = '/';
  }
  if (length + strlen(path) >= MAX_PATH) {
    if (below(path, data)) {
      die("path too long", path);
    }
    return 0;
  }
  strcpy(whole + length, path);
  normalize(whole);
  return below(whole, data);
}

static uint64_t inode_of(const char *path) {
  struct stat is;
  return lstat(path, &is) == 0 ? is.st_ino : 0;
}

static uint64_t parent_of(const char *path) {
  char parent[MAX_PATH];
  strcpy(parent, path);
  *strrchr(parent, '/') = 0;
  return inode_of(parent);
}

/* Records a change before it is made. If the process dies in between, undoing it changes nothing. */
static struct name *note(enum name_change change, const char *path, const char *to) {
  struct name *name = unsynced->names;
  while (name < unsynced->names + unsynced->names_used && name->change != NONE) {
    name++;
  }
  if (name == unsynced->names + MAX_NAMES) {
    die("too many names that were not synced", path);
  }
  memset(name, 0, sizeof *name);
  name->order = unsynced->next_order++;
  name->inode = inode_of(path);
  name->directory = parent_of(path);
  strcpy(name->path, path);
  if (to) {
    strcpy(name->to, to);
    name->to_directory = parent_of(to);
  }
  const char *gone = change == REMOVED ? path : change == RENAMED ? to : NULL;
  if (gone) {
    char kept[MAX_PATH * 2];
    removed_path(kept, sizeof kept, state, name->order);
    if (real_link(gone, kept) != 0 && errno != ENOENT && errno != EPERM) {
      die("cannot keep what is removed", strerror(errno));
    }
  }
  __atomic_store_n(&name->change, change, __ATOMIC_RELEASE);
  if (name == unsynced->names + unsynced->names_used) {
    __atomic_store_n(&unsynced->names_used, unsynced->names_used + 1, __ATOMIC_RELEASE);
  }
  return name;
}

static void drop(struct name *name) {
  __atomic_store_n(&name->change, NONE, __ATOMIC_RELEASE);
  char kept[MAX_PATH * 2];
  removed_path(kept, sizeof kept, state, name->order);
  real_unlink(AT_FDCWD, kept, 0);
}

/* Completes a recorded change, whether it succeeded or failed. */
static int noted(struct name *name, int result) {
  int error = errno;
  if (result != 0) {
    drop(name);
  }
  pthread_mutex_unlock(&names_lock);
  errno = error;
  return result;
}

/* Marks a change as durable, with every earlier change that it depends on. */
static void name_synced(struct name *name) {
  for (uint32_t i = 0; i < unsynced->names_used; i++) {
    struct name *earlier = &unsynced->names[i];
    if (earlier->change != NONE && earlier->order < name->order && needs(name, earlier)) {
      name_synced(earlier);
    }
  }
  drop(name);
}

/* Handles the sync of a directory or new file. Changes from this sequence number on may have missed the sync. */
static void names_synced(uint64_t inode, int directory, uint64_t before) {
  pthread_mutex_lock(&names_lock);
  if (unsynced->committed < before) {
    unsynced->committed = before;
  }
  for (uint32_t i = 0; i < unsynced->names_used; i++) {
    struct name *name = &unsynced->names[i];
    if (name->change != NONE && name->order < before &&
        (unsynced->in_order || (directory ? name->directory == inode || name->to_directory == inode
                                          : name->created && name->inode == inode))) {
      name_synced(name);
    }
  }
  pthread_mutex_unlock(&names_lock);
}

static uint64_t new_order(void) {
  pthread_mutex_lock(&names_lock);
  uint64_t order = unsynced->next_order++;
  pthread_mutex_unlock(&names_lock);
  return order;
}

/* ---- intercepted functions ---- */

static int is_followed(int fd) { return unsynced && fd >= 0 && fd < MAX_DESCRIPTORS && (descriptors[fd] & FOLLOWED); }

/* The C library closes some descriptors by itself, and their numbers may then belong to sockets. */
static int is_followed_file(int fd, struct stat *is) { return is_followed(fd) && fstat(fd, is) == 0 && S_ISREG(is->st_mode); }

static int fail(int error) {
  errno = error;
  return -1;
}

int ftruncate(int fd, off_t size) {
  struct stat is;
  if (!is_followed_file(fd, &is)) {
    return real_truncate(fd, size);
  }
  pthread_mutex_lock(lock_of(&is));
  fstat(fd, &is);
  int error = size > is.st_size ? applies_to(WRITE, fd) : 0;
  int result = error ? fail(error) : 0;
  if (!error) {
    keep(fd, &is, size, is.st_size);
    uint64_t order = new_order();
    pthread_mutex_lock(&tables_lock);
    struct file *file = &unsynced->files[file_of(&is)];
    if ((uint64_t)size < file->synced_size && (uint64_t)size < file->cut_to) {
      file->cut_to = size;
      file->cut_order = order;
    }
    pthread_mutex_unlock(&tables_lock);
    result = real_truncate(fd, size);
  }
  pthread_mutex_unlock(lock_of(&is));
  return result;
}

static int open_followed(int directory, const char *path, int flags, mode_t mode) {
  char whole[MAX_PATH];
  if (!followed_path(directory, path, whole)) {
    int fd = real_openat(directory, path, flags, mode);
    if (unsynced && strcmp(whole, data) == 0 && fd >= 0 && fd < MAX_DESCRIPTORS) {
      descriptors[fd] = FOLLOWED;
    }
    return fd;
  }
  if (flags & O_TMPFILE & ~O_DIRECTORY) {
    die("a file without a name is not followed", whole);
  }
  if ((flags & O_ACCMODE) == O_WRONLY) {
    flags = (flags & ~O_ACCMODE) | O_RDWR; /* what is overwritten must be read first */
  }
  int fd;
  pthread_mutex_lock(&names_lock);
  int creates = (flags & O_CREAT) && inode_of(whole) == 0;
  if (creates) {
    int error = applies(CREATE, whole);
    if (error) {
      pthread_mutex_unlock(&names_lock);
      return fail(error);
    }
    struct name *name = note(ADDED, whole, NULL);
    fd = real_openat(AT_FDCWD, whole, flags, mode);
    if (fd >= 0) {
      name->inode = inode_of(whole);
      name->created = 1;
      forget(name->inode);
    }
    noted(name, fd < 0 ? -1 : 0);
  } else {
    fd = real_openat(AT_FDCWD, whole, flags & ~O_TRUNC, mode);
    pthread_mutex_unlock(&names_lock);
  }
  struct stat is;
  if (fd < 0 || fstat(fd, &is) != 0) {
    return fd;
  }
  if (fd >= MAX_DESCRIPTORS) {
    die("too many open files", whole);
  }
  descriptors[fd] = FOLLOWED | (flags & O_APPEND ? APPENDS : 0) | (flags & (O_SYNC | O_DSYNC) ? SYNCS : 0);
  if (!creates && (flags & O_TRUNC) && ftruncate(fd, 0) != 0) {
    int error = errno;
    real_close(fd);
    return fail(error);
  }
  return fd;
}

int open(const char *path, int flags, ...) {
  va_list more;
  va_start(more, flags);
  mode_t mode = va_arg(more, mode_t);
  va_end(more);
  return open_followed(AT_FDCWD, path, flags, mode);
}
int open64(const char *path, int flags, ...) __attribute__((alias("open")));

int openat(int directory, const char *path, int flags, ...) {
  va_list more;
  va_start(more, flags);
  mode_t mode = va_arg(more, mode_t);
  va_end(more);
  return open_followed(directory, path, flags, mode);
}
int openat64(int directory, const char *path, int flags, ...) __attribute__((alias("openat")));

int __open_2(const char *path, int flags) { return open_followed(AT_FDCWD, path, flags, 0); }
int __open64_2(const char *path, int flags) __attribute__((alias("__open_2")));

int close(int fd) {
  if (is_followed(fd)) {
    descriptors[fd] = 0;
  }
  return real_close(fd);
}

int dup2(int from, int to) {
  int result = from == to ? to : syscall(SYS_dup3, from, to, 0);
  if (unsynced && result >= 0 && from < MAX_DESCRIPTORS && to < MAX_DESCRIPTORS) {
    descriptors[to] = descriptors[from];
  }
  return result;
}

static int sync_followed(int fd, long call) {
  struct stat is;
  if (!is_followed(fd) || fstat(fd, &is) != 0 || !(S_ISREG(is.st_mode) || S_ISDIR(is.st_mode))) {
    return syscall(call, fd);
  }
  uint64_t before = new_order();
  if (S_ISDIR(is.st_mode)) {
    int error = applies_to(SYNC, fd);
    int result = error ? fail(error) : syscall(call, fd);
    if (result == 0) {
      names_synced(is.st_ino, 1, before);
    }
    return result;
  }
  pthread_mutex_lock(lock_of(&is));
  int error = applies_to(SYNC, fd);
  int result = error ? fail(error) : syscall(call, fd);
  error = errno;
  fstat(fd, &is);
  if (result == 0) {
    synced(&is);
    names_synced(is.st_ino, 0, before);
  } else {
    lost(&is);
  }
  pthread_mutex_unlock(lock_of(&is));
  errno = error;
  return result;
}

int fsync(int fd) { return sync_followed(fd, SYS_fsync); }
int fdatasync(int fd) { return sync_followed(fd, SYS_fdatasync); }

static ssize_t write_followed(int fd, const struct iovec *parts, int count, off_t offset) {
  struct stat is;
  if (!is_followed_file(fd, &is)) {
    return offset < 0 ? syscall(SYS_writev, fd, parts, count) : syscall(SYS_pwritev, fd, parts, count, offset, 0L);
  }
  size_t length = 0;
  for (int i = 0; i < count; i++) {
    length += parts[i].iov_len;
  }
  pthread_mutex_lock(lock_of(&is));
  int error = applies_to(WRITE, fd);
  ssize_t result;
  if (error) {
    result = fail(error);
  } else {
    fstat(fd, &is);
    off_t from = descriptors[fd] & APPENDS ? is.st_size : offset < 0 ? lseek(fd, 0, SEEK_CUR) : offset;
    keep(fd, &is, from, from + length);
    result = offset < 0 ? syscall(SYS_writev, fd, parts, count) : syscall(SYS_pwritev, fd, parts, count, offset, 0L);
  }
  error = errno;
  pthread_mutex_unlock(lock_of(&is));
  if (result > 0 && (descriptors[fd] & SYNCS) && fdatasync(fd) != 0) {
    return -1;
  }
  errno = error;
  return result;
}

ssize_t write(int fd, const void *bytes, size_t length) {
  struct iovec part = {(void *)bytes, length};
  return is_followed(fd) ? write_followed(fd, &part, 1, -1) : syscall(SYS_write, fd, bytes, length);
}

ssize_t writev(int fd, const struct iovec *parts, int count) { return write_followed(fd, parts, count, -1); }

ssize_t pwrite(int fd, const void *bytes, size_t length, off_t offset) {
  struct iovec part = {(void *)bytes, length};
  return is_followed(fd) ? write_followed(fd, &part, 1, offset) : syscall(SYS_pwrite64, fd, bytes, length, offset);
}

ssize_t pread(int fd, void *bytes, size_t length, off_t offset) {
  int error = is_followed(fd) ? applies_to(READ, fd) : 0;
  return error ? fail(error) : syscall(SYS_pread64, fd, bytes, length, offset);
}

int fallocate(int fd, int mode, off_t offset, off_t length) {
  struct stat is;
  if (!is_followed_file(fd, &is)) {
    return syscall(SYS_fallocate, fd, mode, offset, length);
  }
  int error = applies_to(WRITE, fd);
  if (error) {
    return fail(error);
  }
  if ((mode & ~FALLOC_FL_KEEP_SIZE) && offset < is.st_size) {
    die("fallocate of this mode is not followed", data);
  }
  pthread_mutex_lock(lock_of(&is));
  fstat(fd, &is);
  keep(fd, &is, is.st_size, is.st_size); /* only the size may change */
  int result = syscall(SYS_fallocate, fd, mode, offset, length);
  pthread_mutex_unlock(lock_of(&is));
  return result;
}

int posix_fallocate(int fd, off_t offset, off_t length) { return fallocate(fd, 0, offset, length) == 0 ? 0 : errno; }

int renameat2(int from_directory, const char *from, int to_directory, const char *to, unsigned flags) {
  char old[MAX_PATH], new[MAX_PATH];
  int leaves = followed_path(from_directory, from, old), arrives = followed_path(to_directory, to, new);
  if (!leaves && !arrives) {
    return syscall(SYS_renameat2, from_directory, from, to_directory, to, flags);
  }
  if (!leaves || !arrives) {
    die("a rename into or out of the directory is not followed", leaves ? old : new);
  }
  int error = applies(CREATE, new);
  if (error) {
    return fail(error);
  }
  pthread_mutex_lock(&names_lock);
  struct name *name = note(RENAMED, old, new);
  return noted(name, syscall(SYS_renameat2, AT_FDCWD, old, AT_FDCWD, new, flags));
}

int renameat(int from_directory, const char *from, int to_directory, const char *to) {
  return renameat2(from_directory, from, to_directory, to, 0);
}
int rename(const char *from, const char *to) { return renameat(AT_FDCWD, from, AT_FDCWD, to); }

int linkat(int from_directory, const char *from, int to_directory, const char *to, int flags) {
  char new[MAX_PATH];
  if (!followed_path(to_directory, to, new)) {
    return syscall(SYS_linkat, from_directory, from, to_directory, to, flags);
  }
  int error = applies(CREATE, new);
  if (error) {
    return fail(error);
  }
  pthread_mutex_lock(&names_lock);
  struct name *name = note(ADDED, new, NULL);
  return noted(name, syscall(SYS_linkat, from_directory, from, AT_FDCWD, new, flags));
}
int link(const char *from, const char *to) { return linkat(AT_FDCWD, from, AT_FDCWD, to, 0); }

int mkdirat(int directory, const char *path, mode_t mode) {
  char new[MAX_PATH];
  if (!followed_path(directory, path, new)) {
    return syscall(SYS_mkdirat, directory, path, mode);
  }
  int error = applies(CREATE, new);
  if (error) {
    return fail(error);
  }
  pthread_mutex_lock(&names_lock);
  if (inode_of(new) != 0) {
    pthread_mutex_unlock(&names_lock);
    return fail(EEXIST);
  }
  struct name *name = note(DIRECTORY_ADDED, new, NULL);
  return noted(name, syscall(SYS_mkdirat, AT_FDCWD, new, mode));
}
int mkdir(const char *path, mode_t mode) { return mkdirat(AT_FDCWD, path, mode); }

int unlinkat(int directory, const char *path, int flags) {
  char old[MAX_PATH];
  if (!followed_path(directory, path, old)) {
    return real_unlink(directory, path, flags);
  }
  pthread_mutex_lock(&names_lock);
  struct name *name = note(flags & AT_REMOVEDIR ? DIRECTORY_REMOVED : REMOVED, old, NULL);
  return noted(name, real_unlink(AT_FDCWD, old, flags));
}
int unlink(const char *path) { return unlinkat(AT_FDCWD, path, 0); }
int rmdir(const char *path) { return unlinkat(AT_FDCWD, path, AT_REMOVEDIR); }
int remove(const char *path) {
  struct stat is;
  return unlinkat(AT_FDCWD, path, lstat(path, &is) == 0 && S_ISDIR(is.st_mode) ? AT_REMOVEDIR : 0);
}

/* ---- calls that would bypass tracking ---- */

void *mmap(void *address, size_t length, int protection, int flags, int fd, off_t offset) {
  if ((flags & MAP_SHARED) && (protection & PROT_WRITE) && is_followed(fd)) {
    die("writing to a mapped file is not followed", data);
  }
  return (void *)syscall(SYS_mmap, address, length, protection, flags, fd, offset);
}

/* Without these, the JVM and others fall back to read and write. */
ssize_t sendfile(int to, int from, off_t *offset, size_t length) {
  return is_followed(to) ? fail(EINVAL) : syscall(SYS_sendfile, to, from, offset, length);
}
ssize_t copy_file_range(int from, off_t *from_offset, int to, off_t *to_offset, size_t length, unsigned flags) {
  return is_followed(to) ? fail(EXDEV) : syscall(SYS_copy_file_range, from, from_offset, to, to_offset, length, flags);
}

ssize_t pread64(int fd, void *bytes, size_t length, off_t offset) __attribute__((alias("pread")));
ssize_t pwrite64(int fd, const void *bytes, size_t length, off_t offset) __attribute__((alias("pwrite")));
int ftruncate64(int fd, off_t size) __attribute__((alias("ftruncate")));
int fallocate64(int fd, int mode, off_t offset, off_t length) __attribute__((alias("fallocate")));
int posix_fallocate64(int fd, off_t offset, off_t length) __attribute__((alias("posix_fallocate")));
void *mmap64(void *address, size_t length, int protection, int flags, int fd, off_t offset) __attribute__((alias("mmap")));
ssize_t sendfile64(int to, int from, off_t *offset, size_t length) __attribute__((alias("sendfile")));

/* ---- initialization ---- */

static void *map(const char *name, size_t size) {
  char path[MAX_PATH * 2];
  snprintf(path, sizeof path, "%s/%s", state, name);
  int fd = real_openat(AT_FDCWD, path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  struct stat is;
  if (fd < 0 || fstat(fd, &is) != 0 || ((size_t)is.st_size < size && real_truncate(fd, size) != 0)) {
    die("cannot open", path);
  }
  void *mapped = (void *)syscall(SYS_mmap, NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_NORESERVE, fd, 0L);
  if (mapped == MAP_FAILED) {
    die("cannot map", path);
  }
  real_close(fd);
  return mapped;
}

__attribute__((constructor)) static void begin(void) {
  const char *followed = getenv("FAULTY_DISK_DATA"), *kept = getenv("FAULTY_DISK_STATE");
  if (!followed || !kept) {
    return;
  }
  if (strlen(followed) >= MAX_PATH || strlen(kept) >= MAX_PATH) {
    die("path too long", followed);
  }
  strcpy(data, followed);
  strcpy(state, kept);
  char removed[MAX_PATH * 2];
  snprintf(removed, sizeof removed, "%s/%s", state, REMOVED_DIRECTORY);
  if (syscall(SYS_mkdirat, AT_FDCWD, removed, 0755) != 0 && errno != EEXIST) {
    die("cannot make", removed);
  }
  for (int i = 0; i < 256; i++) {
    pthread_mutex_init(&file_locks[i], NULL);
  }
  rules = map(RULES_FILE, sizeof(struct rule) * MAX_RULES);
  struct unsynced *mapped = map(UNSYNCED_FILE, sizeof *mapped);
  unsynced = mapped;
  /* Another process of the same pipeline may have started and recorded directory changes meanwhile. */
  uint64_t none = 0;
  __atomic_compare_exchange_n(&unsynced->next_order, &none, 1, 0, __ATOMIC_RELAXED, __ATOMIC_RELAXED);
  unsynced->in_order = getenv("FAULTY_DISK_ORDER") != NULL;
  /* An earlier process's unsynced changes stay unsynced, unless the power was cut since. */
  for (uint32_t id = 0; id < unsynced->pages_used; id++) {
    if (unsynced->pages[id].state == FREE) {
      free_pages[free_count++] = id;
    } else {
      index_page(id);
    }
  }
}

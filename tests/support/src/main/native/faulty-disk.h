/*
 * The undo state that faulty-disk.c keeps for one data directory while a process writes to it, and power-cut.c reads when the
 * process is dead. It is stored in shared memory-mapped files, so it survives SIGKILL.
 */
#ifndef FAULTY_DISK_H
#define FAULTY_DISK_H

#include <stdint.h>
#include <stdio.h>
#include <string.h>

enum { PAGE = 4096, SECTOR = 512, MAX_PATH = 480 };
enum { MAX_FILES = 1 << 16, MAX_PAGES = 1 << 19, MAX_NAMES = 1 << 15, MAX_RULES = 8 };

#define NEVER UINT64_MAX

/* Files below the state directory. */
#define RULES_FILE "rules"
#define UNSYNCED_FILE "unsynced"
#define REMOVED_DIRECTORY "removed"

/* A file that has changes which were not synced, or were lost by a sync that failed. */
struct file {
  uint64_t inode; /* 0 = free */
  uint64_t synced_size;
  uint64_t cut_to; /* the smallest size it was truncated to since, if that was below the synced one; else NEVER */
  uint64_t cut_order;
};

enum page_state {
  FREE = 0,
  DIRTY, /* may be on the disk or not */
  LOST   /* a sync failed: the kernel calls the page clean, and the disk does not have it */
};

/* A page that differs from the disk; its durable image has the same index. */
struct page {
  uint32_t state;
  uint32_t file;
  uint64_t number; /* its offset in the file, in pages */
};

enum name_change { NONE = 0, ADDED, DIRECTORY_ADDED, REMOVED, DIRECTORY_REMOVED, RENAMED };

/* A change of a directory that was not synced. */
struct name {
  uint32_t change;
  uint32_t created; /* ADDED: the file is new, so that its own sync makes the name durable */
  uint64_t order;   /* 1, 2, 3 ... ; also the name of what was removed or replaced, below REMOVED_DIRECTORY */
  uint64_t inode;
  uint64_t directory; /* inodes of the directories that changed */
  uint64_t to_directory;
  char path[MAX_PATH];
  char to[MAX_PATH]; /* RENAMED: the new name */
};

struct unsynced {
  uint64_t next_order;
  uint64_t in_order;  /* whether directory changes and truncations persist in order */
  uint64_t committed; /* if so: all changes before this sequence number are durable */
  uint32_t files_used; /* how many entries of each table were ever used */
  uint32_t pages_used;
  uint32_t names_used;
  uint32_t reserved;
  struct file files[MAX_FILES];
  struct page pages[MAX_PAGES];
  struct name names[MAX_NAMES];
  unsigned char images[MAX_PAGES][PAGE] __attribute__((aligned(PAGE)));
};

enum operation { WRITE = 1, SYNC = 2, CREATE = 4, READ = 8 };

/* An error or a delay that is switched on from outside, in the layout that FaultyDisk.java writes. */
struct rule {
  int32_t operations;   /* bit mask; 0 = off, and written last */
  int32_t error;        /* errno; 0 = none, only the delay */
  int32_t delay_millis; /* before the operation goes on or fails; negative = until the rule is off */
  int32_t left;         /* operations still to affect; negative = no limit */
  int64_t applied;      /* operations affected so far */
  char path[104];       /* a part of the file's path */
};

/* Whether a path lies below a directory. */
static inline int below(const char *path, const char *directory) {
  size_t length = strlen(directory);
  return strncmp(path, directory, length) == 0 && path[length] == '/';
}

static inline int same_name(const struct name *a, const struct name *b) {
  return strcmp(a->path, b->path) == 0 || (a->to[0] && strcmp(a->to, b->path) == 0) ||
         (b->to[0] && (strcmp(a->path, b->to) == 0 || (a->to[0] && strcmp(a->to, b->to) == 0)));
}

/* Whether the later change depends on the earlier one. */
static inline int needs(const struct name *later, const struct name *earlier) {
  const char *made = earlier->change == RENAMED ? earlier->to : earlier->path;
  return same_name(earlier, later) || below(later->path, made) || (later->to[0] && below(later->to, made)) ||
         (later->change == DIRECTORY_REMOVED &&
          (below(earlier->path, later->path) || (earlier->to[0] && below(earlier->to, later->path))));
}

static inline void removed_path(char *path, size_t size, const char *state, uint64_t order) {
  snprintf(path, size, "%s/%s/%llu", state, REMOVED_DIRECTORY, (unsigned long long)order);
}

#endif

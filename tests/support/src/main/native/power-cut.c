/*
 * Cuts the power of a process that ran with faulty-disk.c and was killed: undoes a random part of what was not synced, and
 * whatever a failed sync lost.
 *
 *   power-cut DATA STATE SEED|all
 *
 * None, all, a prefix or a random subset of a file's unsynced sectors survive. None, all or a random subset of the directory
 * changes survive, but never without the earlier changes that they depend on. With "all", nothing unsynced survives.
 * Prints counts of the changes.
 */
#define _GNU_SOURCE
#include "faulty-disk.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum fate { NOTHING, EVERYTHING, UP_TO_A_POINT, ANY, FATES };

static struct unsynced *unsynced;
static const char *data, *state;
static uint64_t seed;
static int all; /* undo every unsynced change */
static uint64_t reached; /* with ordered metadata: all changes before this sequence number survive */
static long sectors_undone, sectors_lost, sizes_undone, names_undone, names_left;

struct found {
  uint64_t inode;
  char *path;
};
static struct found *found;
static size_t found_count;

static void die(const char *why, const char *what) {
  fprintf(stderr, "power cut: %s: %s: %s\n", why, what, strerror(errno));
  exit(1);
}

/* SplitMix64: the same choices for the same seed. */
static uint64_t choose(uint64_t from, uint64_t to) {
  uint64_t z = seed += 0x9e3779b97f4a7c15u;
  z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9u;
  z = (z ^ z >> 27) * 0x94d049bb133111ebu;
  return from + (z ^ z >> 31) % (to - from + 1);
}

/* Which changes of one file, or of the directories, survive. */
static enum fate choose_fate(void) { return all ? NOTHING : choose(0, FATES - 1); }

static int note_file(const char *path, const struct stat *is, int type, struct FTW *where) {
  (void)where;
  if (type == FTW_F) {
    found = realloc(found, (found_count + 1) * sizeof *found);
    found[found_count++] = (struct found){is->st_ino, strdup(path)};
  }
  return 0;
}

static const char *path_of(uint64_t inode) {
  for (size_t i = 0; i < found_count; i++) {
    if (found[i].inode == inode) {
      return found[i].path;
    }
  }
  return NULL;
}

/* Restores the durable contents, and counts them if they differ. */
static void put_back(int fd, const unsigned char *old, uint64_t at, size_t length, long *count) {
  unsigned char now[PAGE] = {0};
  if (pread(fd, now, length, at) < 0) {
    die("cannot read", data);
  }
  if (memcmp(now, old, length) != 0) {
    if (pwrite(fd, old, length, at) != (ssize_t)length) {
      die("cannot write", data);
    }
    ++*count;
  }
}

static void undo_file(uint32_t number) {
  struct file *file = &unsynced->files[number];
  const char *path = file->inode ? path_of(file->inode) : NULL;
  if (!path) {
    return; /* the file no longer exists */
  }
  int fd = open(path, O_RDWR);
  struct stat is;
  if (fd < 0 || fstat(fd, &is) != 0) {
    die("cannot open", path);
  }
  uint64_t size = is.st_size;
  int cut_undone = file->cut_to != NEVER && (unsynced->in_order ? file->cut_order >= reached : all || choose(0, 1));
  uint64_t cut = file->cut_to == NEVER || cut_undone ? NEVER : file->cut_to;
  uint64_t on_disk = cut == NEVER ? file->synced_size : cut;
  uint64_t first = on_disk < size ? on_disk : size, last = size;
  for (uint32_t i = 0; i < unsynced->pages_used; i++) {
    struct page *page = &unsynced->pages[i];
    if (page->state == DIRTY && page->file == number && page->number * PAGE < first) {
      first = page->number * PAGE;
    }
  }
  enum fate fate = choose_fate();
  uint64_t point = choose(first / SECTOR, last / SECTOR) * SECTOR;
#define REACHED(at) (fate == EVERYTHING || (fate == UP_TO_A_POINT && (at) < point) || (fate == ANY && choose(0, 1)))

  unsigned char zeros[PAGE] = {0};
  /* Past the durable size, restore zeros. The saved pages are restored afterwards. */
  for (uint64_t at = (file->synced_size + PAGE - 1) / PAGE * PAGE; at < size; at += SECTOR) {
    if (!REACHED(at)) {
      put_back(fd, zeros, at, size - at < SECTOR ? size - at : SECTOR, &sectors_undone);
    }
  }
  for (uint32_t i = 0; i < unsynced->pages_used; i++) {
    struct page *page = &unsynced->pages[i];
    if (page->state == FREE || page->file != number) {
      continue;
    }
    unsigned char *old = unsynced->images[i];
    uint64_t begin = page->number * PAGE;
    if (cut != NEVER && begin + PAGE > cut) {
      size_t left = cut > begin ? cut - begin : 0;
      memset(old + left, 0, PAGE - left);
    }
    for (uint64_t at = begin; at < begin + PAGE; at += SECTOR) {
      /* Where a truncation did not reach the disk, nothing that was written there later did. */
      int replaced = cut_undone && at + SECTOR > file->cut_to;
      if (page->state == LOST || replaced || !REACHED(at)) {
        put_back(fd, old + (at - begin), at, SECTOR, page->state == LOST ? &sectors_lost : &sectors_undone);
      }
    }
  }
  uint64_t end = cut_undone || fate == NOTHING     ? on_disk
                 : fate == EVERYTHING              ? size
                 : fate == UP_TO_A_POINT           ? (point > on_disk && point < size ? point : point >= size ? size : on_disk)
                                                   : choose(0, 1) ? size : on_disk;
  if (ftruncate(fd, end) != 0) {
    die("cannot truncate", path);
  }
  sizes_undone += end != size;
  close(fd);
}

/* Resolves a path through the later, surviving renames of its parent directories. */
static void follow_renames(char *path, struct name **names, uint32_t from, uint32_t count, const char *undone) {
  for (uint32_t i = from; i < count; i++) {
    if (names[i]->change == RENAMED && !undone[i] && below(path, names[i]->path)) {
      char moved[MAX_PATH * 2];
      snprintf(moved, sizeof moved, "%s%s", names[i]->to, path + strlen(names[i]->path));
      if (strlen(moved) >= MAX_PATH) {
        die("path too long", moved);
      }
      strcpy(path, moved);
    }
  }
}

static uint64_t inode_at(const char *path) {
  struct stat is;
  return lstat(path, &is) == 0 ? is.st_ino : 0;
}

static void undo_name(const struct name *name, const char *path, const char *to) {
  char kept[MAX_PATH * 2];
  removed_path(kept, sizeof kept, state, name->order);
  int done = 1, result = 0;
  switch (name->change) {
  case ADDED:
    done = inode_at(path) != 0;
    result = done ? unlink(path) : 0;
    break;
  case DIRECTORY_ADDED:
    done = inode_at(path) != 0;
    result = done ? rmdir(path) : 0;
    break;
  case REMOVED:
    done = inode_at(path) == 0;
    result = done ? link(kept, path) : 0;
    break;
  case DIRECTORY_REMOVED:
    done = inode_at(path) == 0;
    result = done ? mkdir(path, 0755) : 0;
    break;
  case RENAMED:
    done = inode_at(to) == name->inode && inode_at(path) == 0;
    result = done ? rename(to, path) : 0;
    if (done && result == 0 && inode_at(kept) != 0) {
      result = link(kept, to);
    }
    break;
  case NONE:
    break;
  }
  if (result != 0) {
    die("cannot undo a change of", path);
  }
  names_undone += done;
}

static int by_order(const void *a, const void *b) {
  uint64_t x = (*(struct name *const *)a)->order, y = (*(struct name *const *)b)->order;
  return x < y ? -1 : x > y;
}

static void undo_names(void) {
  uint32_t count = 0;
  struct name **names = calloc(unsynced->names_used + 1, sizeof *names);
  char *undone = calloc(unsynced->names_used + 1, 1);
  for (uint32_t i = 0; i < unsynced->names_used; i++) {
    if (unsynced->names[i].change != NONE) {
      names[count++] = &unsynced->names[i];
    }
  }
  qsort(names, count, sizeof *names, by_order);
  enum fate fate = choose_fate();
  uint32_t point = choose(0, count);
  for (uint32_t i = 0; i < count; i++) {
    undone[i] = unsynced->in_order ? names[i]->order >= reached : fate == NOTHING || (fate == UP_TO_A_POINT && i >= point) || (fate == ANY && choose(0, 1));
    for (uint32_t j = 0; j < i && !undone[i]; j++) {
      undone[i] = undone[j] && needs(names[i], names[j]);
    }
    names_left += !undone[i];
  }
  for (uint32_t i = count; i-- > 0;) {
    if (undone[i]) {
      char path[MAX_PATH], to[MAX_PATH];
      strcpy(path, names[i]->path);
      strcpy(to, names[i]->to);
      follow_renames(path, names, i + 1, count, undone);
      follow_renames(to, names, i + 1, count, undone);
      undo_name(names[i], path, to);
    }
  }
}

static int remove_file(const char *path, const struct stat *is, int type, struct FTW *where) {
  (void)is, (void)where;
  return type == FTW_F ? unlink(path) : 0;
}

int main(int count, char **arguments) {
  if (count != 4) {
    fprintf(stderr, "usage: power-cut DATA STATE SEED|all\n");
    return 2;
  }
  data = arguments[1];
  state = arguments[2];
  all = strcmp(arguments[3], "all") == 0;
  seed = strtoull(arguments[3], NULL, 10);
  char path[MAX_PATH * 2], removed[MAX_PATH * 2];
  snprintf(path, sizeof path, "%s/%s", state, UNSYNCED_FILE);
  snprintf(removed, sizeof removed, "%s/%s", state, REMOVED_DIRECTORY);
  int fd = open(path, O_RDWR);
  /* There is no state between a power cut and the next start, so extend the file to its full size. */
  if (fd < 0 || ftruncate(fd, sizeof *unsynced) != 0) {
    die("cannot open", path);
  }
  unsynced = mmap(NULL, sizeof *unsynced, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_NORESERVE, fd, 0);
  if (unsynced == MAP_FAILED) {
    die("cannot read", path);
  }
  reached = choose(unsynced->committed, all ? unsynced->committed : unsynced->next_order);
  nftw(data, note_file, 32, FTW_PHYS);
  nftw(removed, note_file, 32, FTW_PHYS);
  for (uint32_t i = 0; i < unsynced->files_used; i++) {
    undo_file(i);
  }
  undo_names();
  /* The current contents are now the durable state. */
  if (nftw(removed, remove_file, 32, FTW_PHYS) != 0 || ftruncate(fd, 0) != 0) {
    die("cannot clear", state);
  }
  printf("sectorsUndone=%ld sectorsLost=%ld sizesUndone=%ld namesUndone=%ld namesLeft=%ld\n", sectors_undone, sectors_lost,
         sizes_undone, names_undone, names_left);
  return 0;
}

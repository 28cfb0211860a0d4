package io.varve.node.restore;

import java.util.List;

/**
 * The logs that a restore could not return to the restore point, by name.
 *
 * @param arrivedLater a later backup has the log, and this one has none of it or an earlier copy
 * @param partlyArrived the log was still arriving, and the restored cluster has none of it
 * @param lackingSettings the log arrived after the restore point, and so did its rules, schemas and
 *     quota
 * @param movedAway the log left after the restore point, and the backup has no copy
 * @param droppedBeforeBackup the log was dropped between the restore point and the backup
 */
public record LogGaps(
    List<String> arrivedLater,
    List<String> partlyArrived,
    List<String> lackingSettings,
    List<String> movedAway,
    List<String> droppedBeforeBackup) {}

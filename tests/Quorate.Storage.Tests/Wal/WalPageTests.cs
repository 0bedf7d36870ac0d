using Quorate.Raft;

namespace Quorate.Storage.Tests;

/// <summary>Frames fill whole pages, so a torn write never damages a page with acknowledged data.</summary>
public sealed class WalPageTests
{
    private const string First = "data/wal/0000000000000001.wal";

    [Fact]
    public void Frames_start_after_the_wal_segment_header_page_and_fill_whole_pages()
    {
        var log = new WalHarness(segmentBytes: 65_536, wholePages: true);

        var doubled = log.Begin(term: 1).Add(1, 1).Write();
        var plain = log.WriteOne(2, 1);

        Assert.Equal((4096, 8192), (doubled.Offset, doubled.Bytes));
        Assert.Equal((12_288, 4096), (plain.Offset, plain.Bytes));
        log.ReopenAndCheck();
    }

    [Fact]
    public void Power_loss_at_any_file_system_call_does_not_damage_acknowledged_data()
    {
        var crashed = true;
        for (var calls = 0; crashed; calls++)
        {
            var log = new WalHarness(segmentBytes: 32_768, spares: 0, wholePages: true);
            log.Disk.CallsUntilCrash = log.Disk.Calls + calls;
            crashed = Record.Exception(() => Live(log)) is CrashException;
            var after = After(log);
            log.Disk.CrashTearingPages();

            Demand(log, after, $"power lost at call {calls}");
        }
    }

    [Fact]
    public void Power_loss_during_recovery_loses_nothing_acknowledged()
    {
        var killed = true;
        for (var life = 0; killed; life++)
        {
            var crashed = true;
            for (var calls = 0; crashed; calls++)
            {
                var log = new WalHarness(segmentBytes: 32_768, spares: 0, wholePages: true);
                log.Disk.CallsUntilCrash = log.Disk.Calls + life;
                killed = Record.Exception(() => Live(log)) is CrashException;
                var after = After(log);
                log.Disk.Kill();
                log.Disk.CallsUntilCrash = log.Disk.Calls + calls;
                crashed = Record.Exception(() => log.Reopen()) is CrashException;
                log.Disk.CrashTearingPages();

                Demand(log, after, $"killed at call {life}, power lost at call {calls} of the recovery");
            }
        }
    }

    [Fact]
    public void Recovery_duplicates_the_last_frame_so_that_damage_to_one_copy_loses_nothing()
    {
        foreach (var copy in new[] { 12_288, 16_384 })
        {
            var log = new WalHarness(segmentBytes: 65_536, wholePages: true);
            log.WriteOne(1, 1);
            log.WriteOne(2, 1);
            log.ReopenAndCheck();
            log.WriteOne(3, 1);
            log.Disk.Flip(First, copy + 70);

            log.ReopenAndCheck();

            Assert.Contains(new StorageFact.FrameCopyBad(First, copy, 2), log.Wal.RecoveryFacts);
        }
    }

    [Fact]
    public void Log_in_the_old_unaligned_format_stays_readable_and_its_new_segments_are_page_aligned()
    {
        var small = new WalHarness(segmentBytes: 16_384);
        for (ulong index = 1; index <= 20; index++)
        {
            small.WriteOne(index, 1);
        }

        var model = small.Model;
        small.Wal.Dispose();
        var log = new WalHarness(segmentBytes: 16_384, disk: small.Disk, wholePages: true);
        log.Model.MustEqual(model);
        for (ulong index = 21; index <= 60; index++)
        {
            log.WriteOne(index, 1);
        }

        log.ReopenAndCheck();
        Assert.Equal((2, 3), (log.Disk.Content(First)[8], log.Disk.Content(log.Segments[^1])[8]));
    }

    // Runs a varied WAL workload. It writes empty, small and large frames across several segments. It also reopens the
    // log, changes the term and trims old entries.
    private static void Live(WalHarness log)
    {
        log.WriteOne(1, 1);
        log.WriteOne(2, 1);
        log.WriteOne(3, 1, payloadLength: 5000);
        log.ReopenAndCheck();
        log.Begin(term: 2, vote: 1).Add(4, 2).Write();
        log.WriteOne(5, 2, payloadLength: 9000);
        if (log.Wal.TrySeal(out var seal))
        {
            log.Finish(seal!);
        }

        log.Group.TrimPrefix(new LogIndex(4));
        log.PumpAll();
        log.WriteOne(6, 2);
        log.WriteOne(7, 2, payloadLength: 9000);
    }

    // The log's expected contents if the write that was in progress at the crash reached the disk.
    private static LogModel After(WalHarness log) => log.Batch.IsEmpty ? log.Model : log.Model.With(log.Batch);

    private static void Demand(WalHarness log, LogModel after, string told)
    {
        var before = log.Model;
        var fault = Record.Exception(() => log.Reopen());
        Assert.True(fault is null, $"{told}: {fault?.Message}");
        var found = LogModel.Of(log.Group.Recovered, log.Group.Store);

        var first = found.Before;
        Assert.True(
            found.Same(before.TrimmedTo(first)) || found.Same(after.TrimmedTo(first)),
            $"{told}: {found}, was {before}");
    }
}

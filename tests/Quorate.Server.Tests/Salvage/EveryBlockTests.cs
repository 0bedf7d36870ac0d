using System.Buffers.Binary;
using Quorate.Mvcc;
using Quorate.Storage;
using static Quorate.Server.Tests.Salvage.DamagedDisk;
using static Quorate.Server.Tests.Salvage.StoppedNode;

namespace Quorate.Server.Tests.Salvage;

/// <summary>
/// Damages each kind of block in each file of a stopped single-node cluster, runs salvage, and compares the resulting
/// backup with the original data.
/// </summary>
public sealed class EveryBlockTests
{
    private const int Page = 4096;

    private readonly MemoryFileSystem _files = new();

    /// <summary>
    /// The random seeds; <c>QUORATE_SALVAGE_SEEDS</c> sets how many. With an odd seed, the data directory also keeps an
    /// older checkpoint.
    /// </summary>
    public static TheoryData<int> Seeds => new(Enumerable.Range(
        1, int.TryParse(Environment.GetEnvironmentVariable("QUORATE_SALVAGE_SEEDS"), out var count) ? count : 2));

    [Theory]
    [MemberData(nameof(Seeds))]
    public void One_flipped_bit_loses_at_most_the_value_that_contains_it(int seed)
    {
        var random = new Random(seed);
        var truth = Fill(random, seed);
        var blocks = ListBlocks();

        Assert.Equal(12, blocks.DistinctBy(static block => block.Kind).Count());
        Assert.All(blocks, block =>
        {
            var disk = new DamagedDisk(_files);
            var (bytes, at) = (disk.Read(block.Path), random.Next(block.Start, block.End));
            var hit = truth.Where(version => block.Kind == "values" && !version.IsDelete
                && bytes.AsSpan().IndexOf(version.Kv.Value.Span) is >= 0 and var start
                && start <= at && at < start + version.Kv.Value.Length).Select(Name).ToList();
            bytes[at] ^= (byte)(1 << random.Next(8));
            disk.Replace(block.Path, bytes);

            var (report, history) = disk.Salvage();

            var lost = report.Lost.Select(static one => $"{Text(one.Key)}@{one.Revision}").ToList();
            Assert.Equal((0, 0), (report.Gaps.Count, report.Uncertain.Count));
            Assert.Empty(lost.Except(hit));
            Assert.Equal(
                Puts(truth.Where(version => !lost.Contains(Name(version)))), Puts(history));
            Assert.Empty(Current(history).Except(Current(truth)));
            Assert.Equal(
                hit, report.Damage.Where(one => one.Key is not null).Select(one => $"{Text(one.Key)}@{one.Revision}"));
            var isDead = block.Kind == "values" && hit.Count == 0;
            Assert.Equal(!isDead, report.Damage.Any(finding => finding.Path == block.Path));
        });
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Salvage_reports_a_destroyed_block_or_file_and_never_yields_an_outdated_value(int seed)
    {
        var random = new Random(seed);
        var truth = Current(Fill(random, seed));
        string[] faults = ["zeros", "noise", "read error", "truncated", "missing"];
        var cases = ListBlocks().SelectMany(block => faults.Select(fault => (block, fault)))
            .OrderBy(_ => random.Next())
            .DistinctBy(static one => (one.block.Path, one.fault == "missing" ? "" : one.block.Kind, one.fault));

        Assert.All(cases.ToList(), one =>
        {
            var (report, history) = Damage(one.block, one.fault, random).Salvage();

            Assert.Empty(Current(history).Except(truth));
            var missing = truth.Except(Current(history)).Select(static pair => pair.Split('=')[0]).ToList();
            var lost = report.Lost.Where(static lost => lost.SupersededAt is null).Select(lost => Text(lost.Key));
            if (report.Gaps.Count == 0)
            {
                Assert.Equal(missing.Order(), lost.Order());
                Assert.Empty(report.Uncertain);
            }
            else
            {
                // The salvage report does not list every lost key. That is acceptable only if the damage is in one of
                // these: the index of a .seg file, a checkpoint's .snap file, or WAL entries.
                Assert.Contains(Path.GetExtension(one.block.Path), (string[])[".seg", ".snap", ".wal"]);
                Assert.True(
                    one.fault is not ("zeros" or "noise")
                    || one.block.Kind is "index" or "root block" or "frame header" or "records");
                Assert.NotEmpty(report.Damage);
                Assert.True(report.Keys + report.Uncertain.Count >= truth.Count / 2, "most keys are still readable");
            }
        });
    }

    private static string Name(KeyVersion version) => $"{Text(version.Kv.Key)}@{version.Kv.ModRevision}";

    private static IEnumerable<string> Puts(IEnumerable<KeyVersion> history) => history
        .Where(static version => !version.IsDelete)
        .Select(static one => $"{Name(one)} {one.Kv.CreateRevision} {one.Kv.Version} {Text(one.Kv.Value)}");

    // Splits a file of the data directory into named byte ranges, following the file layouts in docs/format.
    private static IEnumerable<(string Kind, int Start, int End)> BlocksOf(string name, byte[] bytes)
    {
        return (Path.GetExtension(name), name) switch
        {
            (_, "identity") => [("identity", 0, Number(12)), ("identity", Page, Page + Number(12))],
            (_, "peers") => [("peers", 0, bytes.Length)],
            (_, "slots") => [("slot", 0, 84), ("slot", Page, Page + 84)],
            (".snap", _) =>
            [
                ("root header", 0, Number(12)), ("root block", Number(12), bytes.Length - 32),
                ("root footer", bytes.Length - 32, bytes.Length),
            ],
            (".seg", _) when Math.Max(8, bytes.AsSpan().LastIndexOf("</value>"u8) + 8) is var index =>
                [("segment header", 0, 8), ("values", 8, index), ("index", index, bytes.Length)],
            (".wal", _) => Enumerable.Range(1, (bytes.Length / Page) - 1).Select(static page => page * Page)
                .Where(at => bytes.AsSpan(at).StartsWith("QRF2"u8) && Number(at + 8) == Number(16))
                .SelectMany(at =>
                    new[] { ("frame header", at, at + 116), ("records", at + 116, at + 116 + Number(at + 52)) })
                .Prepend(("WAL header", 0, 76)),
            _ => throw new InvalidOperationException($"{name} is a new kind of file; add its blocks here."),
        };

        int Number(int at) => BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(at));
    }

    private List<Block> ListBlocks()
    {
        var disk = new DamagedDisk(_files);
        return
        [
            .. from path in disk.Paths
               from block in BlocksOf(Path.GetFileName(path), disk.Read(path))
               where block.Start < block.End
               select new Block(path, block.Kind, block.Start, block.End),
        ];
    }

    private DamagedDisk Damage(Block block, string fault, Random random)
    {
        var disk = new DamagedDisk(_files);
        var (bytes, at) = (disk.Read(block.Path), random.Next(block.Start, block.End));
        var run = bytes.AsSpan(at, Math.Min(block.End - at, random.Next(2, 512)));
        switch (fault)
        {
            case "zeros":
                run.Clear();
                break;
            case "noise":
                random.NextBytes(run);
                break;
            case "read error":
                disk.BadPage = (block.Path, at / Page);
                break;
        }

        disk.Replace(block.Path, fault switch { "missing" => null, "truncated" => bytes[..at], _ => bytes });
        return disk;
    }

    private List<KeyVersion> Fill(Random random, int seed)
    {
        var node = new StoppedNode(_files, Root);
        var values = new Dictionary<string, string>();
        node.Write(Batch()).Write(Batch()).Write(new CompactCommand()).Write(Batch()).Checkpoint();
        node.Write(Batch()).Write(Batch()).Checkpoint(isOnlyCopy: seed % 2 == 0).Write(Batch()).Term++;
        return node.Write(Batch()).Write(Batch()).Stop();

        Command[] Batch() => [.. Enumerable.Range(0, 15).Select(_ => Next())];

        Command Next()
        {
            var (key, other) = ($"key-{random.Next(40)}", $"key-{random.Next(40)}");
            var operand = values.GetValueOrDefault(other, "none");
            var put = Put(key, values[key] = $"<value>{random.GetHexString(random.Next(20, 300))}</value>");
            return random.Next(8) switch
            {
                0 => new DeleteRangeCommand(Bytes(key)),
                1 or 2 => PutIf(other, CompareRelation.Equal, operand, put),
                _ => put,
            };
        }
    }

    private sealed record Block(string Path, string Kind, int Start, int End);
}

using Quorate.Fuzz;
using Quorate.Fuzz.Grpc;
using Quorate.Fuzz.Http2;
using Quorate.Fuzz.Peer;
using SharpFuzz;

// An input fails if processing it allocates more than this, because inputs are only a few kilobytes long.
const long AllocatedBytesMax = 32 << 20;

// The targets are created on demand: instrumented code crashes if it runs before SharpFuzz has set up its coverage map.
Dictionary<string, Func<IFuzzTarget>> targets = new()
{
    ["http2"] = static () => new Http2Target(),
    ["hpack"] = static () => new HpackTarget(),
    ["grpc"] = static () => new GrpcTarget(),
    ["peer"] = static () => new PeerTarget(),
};

switch (args)
{
    case ["list"]:
        Console.WriteLine(string.Join('\n', targets.Keys));
        return 0;
    case ["instrument", var folder]:
        Instrument(folder);
        return 0;
    case ["seeds", var name, var folder] when targets.TryGetValue(name, out var create):
        WriteSeeds(create(), folder);
        return 0;
    case ["fuzz", var name, var log] when targets.TryGetValue(name, out var create):
        Fuzz(new Lazy<IFuzzTarget>(create), log);
        return 0;
    case ["replay", var name, .. var files] when targets.TryGetValue(name, out var create):
        return files.Count(file => !Replay(create(), file)) == 0 ? 0 : 1;
    default:
        Console.Error.WriteLine(
            "Usage: Quorate.Fuzz list | instrument FOLDER | seeds TARGET FOLDER | fuzz TARGET LOG"
            + " | replay TARGET FILE...");
        return 2;
}

static void Instrument(string folder)
{
    foreach (var assembly in Directory.GetFiles(folder, "Quorate.*.dll"))
    {
        if (Path.GetFileName(assembly) != "Quorate.Fuzz.dll")
        {
            Fuzzer.Instrument(assembly, static _ => true, Options.Value);
        }
    }
}

// Writes the fuzzer's initial inputs (seeds), and checks that the target accepts each one. If a seed is rejected,
// fuzzing from it would not get past the parser's first checks.
static void WriteSeeds(IFuzzTarget target, string folder)
{
    Directory.CreateDirectory(folder);
    foreach (var (index, seed) in target.Seeds().Index())
    {
        FindingException.ThrowUnless(Run(target, seed), $"Seed {index} was rejected: {Convert.ToHexString(seed)}");
        File.WriteAllBytes(Path.Combine(folder, $"seed-{index}"), seed);
    }
}

// Runs the target in a separate process, so that fuzzing continues after a hang or a stack overflow.
static void Fuzz(Lazy<IFuzzTarget> target, string log) => Fuzzer.OutOfProcess.Run(stream =>
{
    var input = new MemoryStream();
    stream.CopyTo(input);
    try
    {
        Run(target.Value, input.ToArray());
    }
    catch (Exception finding)
    {
        // Log the exception now, because a failure that depends on timing may not recur when the input is replayed.
        if (!File.Exists(log) || new FileInfo(log).Length < 1 << 20)
        {
            File.AppendAllText(log, $"{finding}\n\n");
        }

        throw;
    }
});

static bool Replay(IFuzzTarget target, string file)
{
    var input = File.ReadAllBytes(file);
    try
    {
        Console.WriteLine($"{file}: {(Run(target, input) ? "accepted" : "rejected")}");
        return true;
    }
    catch (Exception finding)
    {
        Console.WriteLine($"{file}: {finding}");
        return false;
    }
}

static bool Run(IFuzzTarget target, byte[] input)
{
    var before = GC.GetTotalAllocatedBytes();
    var isAccepted = input.Length > 0 && target.Run(input);
    var allocated = GC.GetTotalAllocatedBytes() - before;
    return allocated <= AllocatedBytesMax
        ? isAccepted
        : throw new FindingException($"An input of {input.Length} bytes allocated {allocated} bytes.");
}

#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Does the simulator find bugs? Each mutant is a bug by one exact text replacement; a mutant that lives is a gap.
//
//   dotnet run eng/mutants.cs -- --list
//   dotnet run eng/mutants.cs -- --mutant NAME [--seeds M]
//   dotnet run eng/mutants.cs -- [--all] [--seeds M] [--part I/N]
//
// A mutant is applied to a copy of the sources under artifacts/mutants, never to the checkout; the copy is built and
// runs seeds, of the workload that the mutant names, until a checker objects. Without --seeds the number stands in
// the mutant. The seed that fails must pass without the mutant. A mutant that no fault of the simulator's model can
// show names tests instead, of which one must fail.
// Parts take turns through the list and build in copies of their own, so that several can run side by side.
// Exit code: 0 caught (all of them), 1 one lived, 2 wrong options.

using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Eng;

string name;
int seeds;
bool list;
int part, parts;
try
{
    var arguments = new Arguments(args);
    list = arguments.Switch("--list");
    arguments.Switch("--all");
    name = arguments.Text("--mutant", "");
    seeds = arguments.Number("--seeds", 0);
    (part, parts) = Part(arguments.Text("--part", "1/1"));
    arguments.RefuseOthers();
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"mutants: {e.Message}");
    return 2;
}

var folder = Path.Combine(Checkout.Root, "tests", "Quorate.Simulator", "mutants");
var mutants = Directory.GetFiles(folder, "*.mutant").Order(StringComparer.Ordinal).Select(Mutant.Read).ToList();
if (list)
{
    mutants.ForEach(mutant => Console.WriteLine(mutant.Name));
    return 0;
}

var chosen = name.Length == 0
    ? [.. mutants.Where((_, at) => at % parts == part - 1)]
    : mutants.FindAll(mutant => mutant.Name == name);
if (chosen.Count == 0)
{
    Console.Error.WriteLine($"mutants: there is no mutant {name}; --list names them");
    return 2;
}

var copy = new SourceCopy(part);
var lived = 0;
foreach (var mutant in chosen)
{
    var clock = Stopwatch.StartNew();
    var verdict = copy.Judge(mutant, seeds > 0 ? seeds : mutant.Seeds);
    lived += verdict.IsCaught ? 0 : 1;
    Console.WriteLine($"{mutant.Name,-32} {verdict.Text} ({clock.Elapsed.TotalSeconds:F0} s)");
}

if (chosen.Count > 1)
{
    Console.WriteLine($"{chosen.Count} mutants, {chosen.Count - lived} caught, {lived} lived");
}

return lived == 0 ? 0 : 1;

static (int Part, int Of) Part(string text)
{
    var numbers = text.Split('/');
    return numbers.Length == 2 && int.TryParse(numbers[0], CultureInfo.InvariantCulture, out var part)
        && int.TryParse(numbers[1], CultureInfo.InvariantCulture, out var of) && part >= 1 && part <= of
        ? (part, of)
        : throw new ArgumentException($"--part {text}: 1/2 and 2/2 are the halves");
}

/// <summary>One bug: what to replace where, and how it is looked for: by seeds, or by a class of tests.</summary>
internal sealed record Mutant(string Name, string Sentence, string File, string Workload, int Seeds, string Tests,
    string Text, string Replacement)
{
    public static Mutant Read(string path)
    {
        var lines = System.IO.File.ReadAllLines(path).ToList();
        var text = lines.IndexOf("--- text");
        var replacement = lines.IndexOf("--- replacement");
        var end = lines.LastIndexOf("---");
        if (text < 0 || replacement < text || end < replacement || !lines[0].StartsWith("# ", StringComparison.Ordinal)
            || Value(lines, "seeds").Length + Value(lines, "tests").Length == 0)
        {
            throw new InvalidDataException(
                $"{path} is no mutant: a sentence, file, seeds or tests, text and replacement are needed.");
        }

        return new Mutant(
            Path.GetFileNameWithoutExtension(path),
            lines[0][2..],
            Value(lines, "file"),
            Value(lines, "workload"),
            int.TryParse(Value(lines, "seeds"), CultureInfo.InvariantCulture, out var seeds) ? seeds : 0,
            Value(lines, "tests"),
            string.Join('\n', lines[(text + 1)..replacement]),
            string.Join('\n', lines[(replacement + 1)..end]));
    }

    private static string Value(List<string> lines, string key)
    {
        var line = lines.Find(line => line.StartsWith($"{key}: ", StringComparison.Ordinal));
        return line?[(key.Length + 2)..] ?? "";
    }
}

/// <summary>What became of a mutant.</summary>
internal sealed record Verdict(bool IsCaught, string Text);

/// <summary>A copy of the sources, kept from one run to the next so that only what changed is built again.</summary>
internal sealed partial class SourceCopy
{
    private readonly string _root;

    public SourceCopy(int part)
    {
        _root = Path.Combine(Checkout.Root, "artifacts", "mutants", part.ToString(CultureInfo.InvariantCulture));
        Refresh();
        if (Build(Simulator) is (not 0, var output))
        {
            throw new InvalidOperationException($"The simulator does not build: {output}");
        }

        CopyTree(SimulatorOutput, UnmutatedOutput);
    }

    private string Simulator => Path.Combine(_root, "tests", "Quorate.Simulator");

    private string SimulatorOutput => Path.Combine(Simulator, "bin", "Release", "net10.0");

    private string UnmutatedOutput => Path.Combine(_root, "unmutated");

    /// <summary>Applies a mutant, builds, runs seeds until a checker objects, and takes the mutant back.</summary>
    public Verdict Judge(Mutant mutant, int seeds)
    {
        var file = Path.Combine(_root, mutant.File);
        var original = File.ReadAllText(file);
        var places = original.Split(mutant.Text).Length - 1;
        if (places != 1)
        {
            return new Verdict(false, $"LIVED: its text occurs {places} times in {mutant.File}");
        }

        File.WriteAllText(file, original.Replace(mutant.Text, mutant.Replacement, StringComparison.Ordinal));
        try
        {
            var project = mutant.Tests.Length > 0 ? ProjectOf(mutant.Tests) : Simulator;
            var (built, output) = Build(project);
            return built != 0 ? new Verdict(false, $"LIVED: it does not build: {output.Split('\n')[0]}")
                : mutant.Tests.Length > 0 ? RunTests(mutant, project)
                : RunSeeds(mutant, seeds);
        }
        finally
        {
            File.WriteAllText(file, original);
        }
    }

    private (int Exit, string Output) Build(string project) => Run(
        "build", project, "-c", "Release", "--nologo", "-v", "quiet", "-p:TreatWarningsAsErrors=false",
        "-p:EnforceCodeStyleInBuild=false", "-p:RunAnalyzers=false");

    private Verdict RunSeeds(Mutant mutant, int seeds)
    {
        var (exit, output) = Simulate(SimulatorOutput, "1", seeds);
        var objection = Objection().Match(output);
        var seed = objection.Groups[1].Value;
        return (exit, objection.Success) switch
        {
            (0, _) => new Verdict(false, $"LIVED {seeds} seeds"),
            (1, true) => Simulate(UnmutatedOutput, seed, count: 1).Exit == 0
                ? new Verdict(true, $"caught by {objection.Groups[2].Value} at seed {seed}")
                : new Verdict(false, $"LIVED: seed {seed} also fails without the mutant"),
            (1, false) => new Verdict(false, "LIVED: the run did not cover the fault model"),
            (2, _) => new Verdict(false, "LIVED: the simulator rejected its options; check the mutant's workload"),
            _ => new Verdict(true, $"caught by the system: the simulator ended with {exit}"),
        };

        (int Exit, string Output) Simulate(string folder, string from, int count)
        {
            string[] workload = mutant.Workload.Length > 0 ? ["--workload", mutant.Workload] : [];
            var program = Path.Combine(folder, "Quorate.Simulator.dll");
            return Run([program, "--from", from, "--seeds", count.ToString(CultureInfo.InvariantCulture), .. workload]);
        }
    }

    private Verdict RunTests(Mutant mutant, string project)
    {
        var (exit, output) = Run(
            "test", project, "-c", "Release", "--no-build", "--nologo", "--filter",
            $"FullyQualifiedName~{mutant.Tests}");
        var failed = FailedTest().Match(output);
        return exit != 0 && failed.Success
            ? new Verdict(true, $"caught by {failed.Groups[1].Value}")
            : new Verdict(false, $"LIVED the tests {mutant.Tests}");
    }

    // As in Quorate.Node.Tests.Loop.RotationTests.
    private string ProjectOf(string tests) =>
        Path.Combine(_root, "tests", tests[..(tests.IndexOf(".Tests", StringComparison.Ordinal) + ".Tests".Length)]);

    // What the simulator and the tests are built from; outputs stay where they are.
    private void Refresh()
    {
        Directory.CreateDirectory(_root);
        foreach (var file in Directory.GetFiles(Checkout.Root))
        {
            Copy(file, Path.Combine(_root, Path.GetFileName(file)));
        }

        foreach (var folder in new[] { "src", "tests" })
        {
            CopyTree(Path.Combine(Checkout.Root, folder), Path.Combine(_root, folder));
        }
    }

    private static void CopyTree(string source, string target)
    {
        Directory.CreateDirectory(target);
        var stales = Directory.GetFiles(target)
            .Where(old => !File.Exists(Path.Combine(source, Path.GetFileName(old))));
        foreach (var stale in stales)
        {
            File.Delete(stale);
        }

        foreach (var file in Directory.GetFiles(source))
        {
            Copy(file, Path.Combine(target, Path.GetFileName(file)));
        }

        foreach (var folder in Directory.GetDirectories(source))
        {
            if (Path.GetFileName(folder) is not ("bin" or "obj"))
            {
                CopyTree(folder, Path.Combine(target, Path.GetFileName(folder)));
            }
        }
    }

    private static void Copy(string source, string target)
    {
        if (!File.Exists(target) || !File.ReadAllBytes(source).AsSpan().SequenceEqual(File.ReadAllBytes(target)))
        {
            File.Copy(source, target, overwrite: true);
            File.SetLastWriteTimeUtc(target, DateTime.UtcNow);
        }
    }

    private (int Exit, string Output) Run(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = _root, RedirectStandardOutput = true,
        };
        using var process = Process.Start(start) ?? throw new InvalidOperationException("dotnet cannot be started.");
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, output);
    }

    [GeneratedRegex(@"seed (\d+) failed \((\w+)\)")]
    private static partial Regex Objection();

    [GeneratedRegex(@"Failed \S*\.(\w+)(\(.*\))? \[")]
    private static partial Regex FailedTest();
}

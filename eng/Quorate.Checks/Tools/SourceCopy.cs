using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Quorate.Checks;

/// <summary>Whether a mutant was caught, and how.</summary>
internal sealed record MutantResult(bool IsCaught, string Text);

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

        CopyTree(OutputOf(Simulator), UnmutatedOutput);
    }

    private string Simulator => Path.Combine(_root, "tests", "Quorate.Simulator");

    private string MutatedOutput => Path.Combine(_root, "mutated");

    private string UnmutatedOutput => Path.Combine(_root, "unmutated");

    /// <summary>Applies a mutant, builds, runs seeds until one fails, and reverts the mutant.</summary>
    public MutantResult Judge(Mutant mutant, int seeds)
    {
        var file = Path.Combine(_root, mutant.File);
        var original = File.ReadAllText(file);
        var places = original.Split(mutant.Text).Length - 1;
        if (places != 1)
        {
            return new MutantResult(false, $"LIVED: its text occurs {places} times in {mutant.File}");
        }

        File.WriteAllText(file, original.Replace(mutant.Text, mutant.Replacement, StringComparison.Ordinal));
        try
        {
            var (built, output) = mutant.Tests.Length > 0 ? Build(ProjectOf(mutant.Tests)) : BuildSimulator(mutant);
            return built != 0 ? new MutantResult(false, $"LIVED: it does not build: {output.Split('\n')[0]}")
                : mutant.Tests.Length > 0 ? RunTests(mutant, ProjectOf(mutant.Tests))
                : RunSeeds(mutant, seeds);
        }
        finally
        {
            File.WriteAllText(file, original);
        }
    }

    private static string OutputOf(string project) => Path.Combine(project, "bin", "Release", "net10.0");

    // Compiles only the mutated assembly, and puts it into a copy of the simulator. If the mutant changes a const,
    // other assemblies keep the old value, which was compiled into them.
    private (int Exit, string Output) BuildSimulator(Mutant mutant)
    {
        var name = mutant.File.Split('/')[1];
        var project = Path.Combine(_root, "src", name);
        var result = Build(project, "--no-restore", "--no-dependencies", "-maxCpuCount:1");
        CopyTree(UnmutatedOutput, MutatedOutput);
        Copy(Path.Combine(OutputOf(project), $"{name}.dll"), Path.Combine(MutatedOutput, $"{name}.dll"));
        return result;
    }

    private (int Exit, string Output) Build(string project, params string[] options) => Run(
    [
        "build", project, "-c", "Release", "--nologo", "-v", "quiet", "-p:TreatWarningsAsErrors=false",
        "-p:EnforceCodeStyleInBuild=false", "-p:RunAnalyzers=false", .. options,
    ]);

    private MutantResult RunSeeds(Mutant mutant, int seeds)
    {
        var (exit, output) = Simulate(MutatedOutput, "1", seeds);
        var objection = Objection().Match(output);
        var seed = objection.Groups[1].Value;
        return (exit, objection.Success) switch
        {
            (0, _) => new MutantResult(false, $"LIVED {seeds} seeds"),
            (1, true) => Simulate(UnmutatedOutput, seed, count: 1).Exit == 0
                ? new MutantResult(true, $"caught by {objection.Groups[2].Value} at seed {seed}")
                : new MutantResult(false, $"LIVED: seed {seed} also fails without the mutant"),
            (1, false) => new MutantResult(false, "LIVED: the run did not cover the fault model"),
            (2, _) => new MutantResult(false, "LIVED: the simulator rejected its options; check the mutant's workload"),
            _ => new MutantResult(true, $"caught by the system: the simulator ended with {exit}"),
        };

        (int Exit, string Output) Simulate(string folder, string from, int count)
        {
            string[] workload = mutant.Workload.Length > 0 ? ["--workload", mutant.Workload] : [];
            var program = Path.Combine(folder, "Quorate.Simulator.dll");
            return Run([program, "--from", from, "--seeds", count.ToString(CultureInfo.InvariantCulture), .. workload]);
        }
    }

    private MutantResult RunTests(Mutant mutant, string project)
    {
        var (exit, output) = Run(
            "test", project, "-c", "Release", "--no-build", "--nologo", "--filter",
            $"FullyQualifiedName~{mutant.Tests}");
        var failed = FailedTest().Match(output);
        return exit != 0 && failed.Success
            ? new MutantResult(true, $"caught by {failed.Groups[1].Value}")
            : new MutantResult(false, $"LIVED the tests {mutant.Tests}");
    }

    // Derives the project from a class name such as Quorate.Node.Tests.Loop.RotationTests.
    private string ProjectOf(string tests) =>
        Path.Combine(_root, "tests", tests[..(tests.IndexOf(".Tests", StringComparison.Ordinal) + ".Tests".Length)]);

    // Copies the sources of the simulator and the tests, and leaves build outputs in place.
    private void Refresh()
    {
        Directory.CreateDirectory(_root);
        foreach (var file in Directory.GetFiles(Checkout.Root))
        {
            Copy(file, Path.Combine(_root, Path.GetFileName(file)));
        }

        foreach (var folder in new[] { "src", "tests", "eng" })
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
            WorkingDirectory = _root,
            RedirectStandardOutput = true,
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

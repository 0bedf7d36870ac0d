using System.Diagnostics;
using System.Globalization;

namespace Quorate.Checks;

/// <summary>
/// Checks that injected bugs (mutants) are caught. It applies each to a copy of the sources under artifacts/mutants,
/// and runs simulator seeds or tests until one fails. A failing seed must pass without the mutant. --part selects a
/// share of the mutants and uses its own copy, so several parts can run at once.
/// </summary>
internal sealed class Mutants(CheckContext context) : ICheck
{
    private readonly List<Mutant> _mutants = Select(context.Text("--mutant", ""), context.Switch("--all"));
    private readonly (int Number, int Of) _part = Part(context.Text("--part", "1/1"));
    private readonly int _seeds = context.Number("--seeds", 0);
    private readonly bool _list = context.Switch("--list");

    public Task<bool> RunAsync() => Task.FromResult(Run());

    private bool Run()
    {
        if (_list)
        {
            _mutants.ForEach(mutant => Console.WriteLine(mutant.Name));
            return true;
        }

        var chosen = _mutants.Where((_, at) => _mutants.Count == 1 || at % _part.Of == _part.Number - 1).ToList();
        var copy = new SourceCopy(_part.Number);
        var lived = 0;

        // Sort by file to run each project's mutants together, so that only that project is rebuilt between them.
        foreach (var mutant in chosen.OrderBy(static mutant => mutant.File, StringComparer.Ordinal))
        {
            var clock = Stopwatch.StartNew();
            var verdict = copy.Judge(mutant, _seeds > 0 ? _seeds : mutant.Seeds);
            lived += verdict.IsCaught ? 0 : 1;
            Console.WriteLine($"{mutant.Name,-32} {verdict.Text} ({clock.Elapsed.TotalSeconds:F0} s)");
        }

        if (chosen.Count > 1)
        {
            Console.WriteLine($"{chosen.Count} mutants, {chosen.Count - lived} caught, {lived} lived");
        }

        return lived == 0;
    }

    private static List<Mutant> Select(string name, bool all)
    {
        var folder = Path.Combine(Checkout.Root, "tests", "Quorate.Simulator", "mutants");
        var found = Directory.GetFiles(folder, "*.mutant").Order(StringComparer.Ordinal).Select(Mutant.Read)
            .Where(mutant => all || name.Length == 0 || mutant.Name == name).ToList();
        return found.Count > 0 ? found : throw new ArgumentException($"there is no mutant {name}; --list names them");
    }

    private static (int Number, int Of) Part(string text)
    {
        var numbers = text.Split('/');
        return numbers.Length == 2 && int.TryParse(numbers[0], CultureInfo.InvariantCulture, out var part)
            && int.TryParse(numbers[1], CultureInfo.InvariantCulture, out var of) && part >= 1 && part <= of
            ? (part, of)
            : throw new ArgumentException($"--part {text}: 1/2 and 2/2 are the halves");
    }
}

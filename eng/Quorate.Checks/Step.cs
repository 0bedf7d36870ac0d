namespace Quorate.Checks;

/// <summary>One step of a fault check. After the last step, all members must be running.</summary>
internal sealed record Step(string Name, Func<Task> Run)
{
    /// <summary>Repeats a step, and passes it the repetition's number, starting at 1.</summary>
    public static IEnumerable<Step> Times(int times, string name, Func<int, Task> run) =>
        Enumerable.Range(1, times).Select(number => new Step($"{name} ({number} of {times})", () => run(number)));
}

namespace Quorate.Simulator.Tests;

/// <summary>Repeats the theories of a test class whose only parameter is a seed, with other seeds.</summary>
internal static class SeededTheories
{
    public static IEnumerable<object[]> Of<TTests>(params ulong[] seeds) =>
        from method in typeof(TTests).GetMethods()
        where method.GetParameters() is [{ Name: "seed" }]
        from seed in seeds
        select new object[] { method.Name, seed };

    public static void Run(object tests, string theory, ulong seed) =>
        tests.GetType().GetMethod(theory)!.CreateDelegate<Action<ulong>>(tests)(seed);
}

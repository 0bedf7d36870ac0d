namespace Quorate.TestKit;

/// <summary>Statistics over measurements.</summary>
public static class Figures
{
    /// <summary>The median of a sequence, which must not be empty.</summary>
    public static double Median<T>(this IEnumerable<T> runs, Func<T, double> of)
    {
        var sorted = runs.Select(of).Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }
}

namespace Quorate.Eng;

/// <summary>Arithmetic over what was measured.</summary>
public static class Figures
{
    /// <summary>The middle one, or the mean of the two in the middle. There must be one.</summary>
    public static double Median<T>(this IEnumerable<T> runs, Func<T, double> of)
    {
        var sorted = runs.Select(of).Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }
}

namespace Quorate.Cli.Learn;

/// <summary>The text of a lesson. A scenario without questions has no steps.</summary>
internal sealed record Lesson(string Title, LessonStep[] Steps, string Summary);

/// <summary>A question, and the part of the scenario that answers it.</summary>
/// <param name="Situation">What the reader sees, and what is about to be done.</param>
/// <param name="Question">What to predict.</param>
/// <param name="Choices">The possible predictions.</param>
/// <param name="Answer">The index of the right choice.</param>
/// <param name="Explanation">What happened and why.</param>
/// <param name="From">How many commands come before the question.</param>
/// <param name="To">How many commands come before the explanation.</param>
internal sealed record LessonStep(
    string Situation, string Question, string[] Choices, int Answer, string Explanation, int From, int To);

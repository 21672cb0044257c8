package io.grapevine.scraper.page.html;

import static io.grapevine.scraper.page.html.HtmlContentTest.read;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ContentWriterTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          H<sub>2</sub>O and x<sup>2</sup>                                     | H2O and x2
          long<wbr>word, soft&shy;hyphen, zero&#8203;width                     | longword, softhyphen, zerowidth
          10&nbsp;km &nbsp; away                                               | 10 km away
          <b>a</b>b <i>c</i> <span>d</span>                                    | ab c d
          it <del>was</del><ins>is</ins> so                                    | it wasis so
          <ruby>漢<rp>(</rp><rt>かん</rt><rp>)</rp></ruby>字                       | 漢(かん)字
          <ruby>東<rt>とう</rt>京<rt>きょう</rt></ruby>                              | 東(とう)京(きょう)
          <math><mi>a</mi><mo>+</mo><mfrac><mn>1</mn><mn>2</mn></mfrac></math> | a+1/2
          <math><mi>E</mi><mo>=</mo><mi>m</mi><msup><mi>c</mi><mn>2</mn></msup></math> | E=mc2
          <math alttext="\\pi r^2"><mi>π</mi></math>                            | \\pi r^2
          <script type="math/tex; mode=display">x^2</script>                   | x^2
          <img class="latex" src="latex.php?x" alt="x^2">                      | x^2
          a <q>b</q>                                                           | a "b"
          <a href="/a">Docs</a><a href="/b">Help</a>                           | Docs Help
          """)
  void wordsAreJoinedAsInBrowsers(String html, String expected) {
    assertThat(read("<p>" + html + "</p>").text()).isEqualTo(expected);
  }

  @Test
  void formulaIsItsTex() {
    String formula =
        """
        <p>So <span style="display: none"><math><semantics><mi>x</mi>
        <annotation encoding="application/x-tex">\\frac{a}{b}</annotation></semantics></math></span>
        <img aria-hidden="true" src="formula.svg" alt="x"> holds.</p>
        """;
    assertThat(read(formula).text()).isEqualTo("So \\frac{a}{b} holds.");
  }

  @Test
  void eachBlockHasItsLine() {
    String html =
        """
        <h1>Title</h1>Loose text<div>one<div>two</div>three</div><ul><li>a<li><p>b</p></ul>
        <dl><dt>Term<dd>Meaning</dl><p>First<br>second</p><details><summary>More</summary>less</details>
        """;
    assertThat(read(html).text())
        .isEqualTo(
            "Title\nLoose text\none\ntwo\nthree\na\nb\nTerm\nMeaning\nFirst\nsecond\nMore\nless");
  }

  @Test
  void codeKeepsItsLines() {
    String html =
        """
        <p>Run</p><pre class="line-numbers language-python"><code>if x:
            <span>go</span>(a*b)

        <span class="c"># `done`</span></code></pre><p>now</p>
        """;
    String code = "if x:\n    go(a*b)\n\n# `done`";
    assertThat(read(html).text()).isEqualTo("Run\n" + code + "\nnow");
    assertThat(read(html).markdown()).isEqualTo("Run\n\n```python\n" + code + "\n```\n\nnow");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          <div class="highlight highlight-source-js"><pre>x</pre></div>                       | js
          <div class="language-sh highlighter-rouge"><div><pre>x</pre></div></div>            | sh
          <div class="highlight-python notranslate"><div class="highlight"><pre>x</pre></div></div> | python
          <pre data-language="css"><code>x</code></pre>                                       | css
          <pre><code data-lang="go">x</code></pre>                                            | go
          <div class="highlight-default"><pre>x</pre></div>                                   | ''
          <div class="language-en"><pre>x</pre></div>                                         | ''
          """)
  void languageOfCodeIsNamedInManyWays(String html, String language) {
    assertThat(read(html).markdown()).isEqualTo("```" + language + "\nx\n```");
  }

  @Test
  void linesOfCodeMayBeElements() {
    assertThat(read("<pre><div>a</div><div>  b</div>c<br>d</pre>").text())
        .isEqualTo("a\n  b\nc\nd");
  }

  @Test
  void tableKeepsRowsAndCells() {
    String html =
        """
        <table><caption>Prices</caption>
          <thead><tr><th><h3>Size</h3></th><th>Price | net</th></tr></thead>
          <tr><td>S</td><td><p>1 <b>€</b></p></td></tr><tr><td></td><td>a<br>b</td></tr>
        </table>
        """;
    assertThat(read(html).text()).isEqualTo("Prices\nSize\tPrice | net\nS\t1 €\n\ta b");
    assertThat(read(html).markdown())
        .isEqualTo(
            """
            Prices

            | Size | Price \\| net |
            | --- | --- |
            | S | 1 **€** |
            |  | a b |\
            """);
  }

  @Test
  void cellsStayInTheirColumns() {
    String html =
        """
        <table><tr><th rowspan=2>a<th colspan=2>b<th>c<tr><td>d<td>e<td>f
        <tr><td colspan=99999>g<tr><td colspan=x rowspan=0>h<td>i</table>
        """;
    assertThat(read(html).text()).isEqualTo("a\tb\t\tc\n\td\te\tf\ng\nh\ti");
    assertThat(read(html).markdown())
        .isEqualTo(
            """
            | a | b |  | c |
            | --- | --- | --- | --- |
            |  | d | e | f |
            | g |
            | h | i |\
            """);
  }

  @Test
  void tableForLayoutIsNoTable() {
    String html =
        "<table><tr><td><p>a</p><ul><li>b</ul></td><td><table><tr><td>c<td>d</table></table>";
    assertThat(read(html).text()).isEqualTo("a\nb\nc\td");
    assertThat(read(html).markdown()).isEqualTo("a\n\n- b\n\n| c | d |\n| --- | --- |");
  }

  @Test
  void markdownHasTheStructure() {
    String html =
        """
        <h2>About <code>x`y</code></h2>
        <p>A <a href="c">link</a>, <strong> bold</strong>, <em>thin</em>, <del>old</del>.<br>New line
        <a href="#here">here</a> <a href="javascript:x()">there</a></p>
        <ol start="3"><li>three<ul><li>deep</li></ul></li><li><p>four</p><p>more</p></li></ol>
        <blockquote><p>Said</p><p>once</p></blockquote><hr>
        <a href="/p"><img src="i.png" alt="An [image]"></a>
        """;
    assertThat(read(html).markdown())
        .isEqualTo(
            """
            ## About ``x`y``

            A [link](http://h.example/a/c), **bold**, *thin*, ~~old~~.\\
            New line [here](http://h.example/a/b#here) there

            3. three
               - deep
            4. four

               more

            > Said
            >
            > once

            ***

            [![An \\[image\\]](http://h.example/a/i.png)](http://h.example/p)\
            """);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          1. no list           | 1\\. no list
          1.5 litres           | 1.5 litres
          - no item            | \\- no item
          # no heading         | \\# no heading
          C# and #1            | C\\# and #1
          2*3*4 snake_case _x_ | 2\\*3\\*4 snake_case \\_x\\_
          [a](b) `c`           | \\[a\\](b) \\`c\\`
          &lt;b> 1 &lt; 2      | \\<b> 1 < 2
          &amp;amp; R&amp;D    | \\&amp; R\\&D
          \\ ~~a~~             | \\\\ \\~\\~a\\~\\~
          """)
  void signsWithMeaningAreEscaped(String html, String expected) {
    assertThat(read("<p>" + html + "</p>").markdown()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          <b></b><b> </b>a                                | a
          <b>a <b>b</b></b>                               | **a b**
          <b>A</b><b>da</b>                               | **Ada**
          so<b>.</b>                                      | so.
          <b>「a」</b>b                                     | 「a」b
          <b><p>a</p><p>b</p></b>                         | a%n%nb
          Look!<a href="/x">here</a>                      | Look\\![here](http://h.example/x)
          <a href="/x"><h3>Title</h3><p>Text</p></a>      | ### [Title](http://h.example/x)%n%nText
          <a href="/x_(y)">a</a>                          | [a](<http://h.example/x_(y)>)
          <code>a <a href="/x">b</a> *</code>             | `a b *`
          """)
  void marksAreOnlyWhereTheyWork(String html, String expected) {
    assertThat(read("<div>" + html + "</div>").markdown()).isEqualTo(expected.formatted());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<div style='color: red; DISPLAY : none'>x</div>",
        "<p style='visibility:hidden'>x</p>",
        "<p hidden>x</p>",
        "<span aria-hidden=true>x</span>",
        "<template>x</template>",
        "<noscript>x</noscript>",
        "<button>x</button>",
        "<select><option>x</select>",
        "<dialog>x</dialog>",
        "<div popover>x</div>",
        "<progress>x</progress>",
        "<svg><title>x</title></svg>",
        "<nav>x</nav>",
        "<div role=navigation>x</div>",
        "<div role=dialog><p>x</p></div>",
        "<footer>x</footer>"
      })
  void whatIsNotShownAsTextIsLeftOut(String html) {
    assertThat(read("<p>a</p>" + html + "<p>b</p>").text()).isEqualTo("a\nb");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<div hidden=until-found>x</div>",
        "<div hidden role=tabpanel>x</div>",
        "<my-card><template shadowrootmode=open><p>x</p></template></my-card>",
        "<h2><button>x</button></h2>",
        "<button><h3>x</h3></button>",
        "<button class='accordion'>x</button>",
        "<details><summary>x</summary></details>",
        "<dialog open>x</dialog>",
        "<div class=faq__answer style='display:none'>x</div>",
        "<div id=accordion-1 aria-hidden=true>x</div>",
        "<div role=heading aria-level=3><span><button>x</button></span></div>",
        "<aside>x</aside>",
        "<aside class=note>x</aside>",
        "<aside aria-label=Warning>x</aside>",
        "<aside role=note>x</aside>"
      })
  void whatReadersCanReachIsKept(String html) {
    assertThat(read("<main><p>a</p>" + html + "<p>b</p></main>").text()).isEqualTo("a\nx\nb");
  }
}
